import { expect, it } from 'vitest';
import { played } from '../kit/played.ts';

it('a delayed job runs once, at its time', async () => {
  const effects: string[] = [];
  const lts = await played({ workers: { mail: ({ job }) => void effects.push(job.taskId) } });
  await lts.client.submit({ task_id: 'reminder', node_group: 'mail', delay: '3d' });

  await lts.advance('2d');
  expect(effects).toEqual([]);
  await lts.advance('2d');
  expect(effects).toEqual(['reminder']);
});
