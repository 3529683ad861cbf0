/** A cancel never deletes a schedule. */
import { expect, it } from 'vitest';
import { scene } from '../../harness/played/scene.ts';

const name = { task_id: 't', node_group: 'g' };
const hourly = { ...name, cron_expression: '0 * * * *', payload: 'tick' };

it('a cancel by task is refused and the schedule fires on, until it is deleted', async () => {
  const { lts, effects, submit } = await scene();
  await submit(hourly);
  await expect(lts.client.cancel(name)).rejects.toThrow(/lts schedule delete.*--all/);
  await lts.advance('1h');
  await lts.client.schedules.delete(name);
  await lts.advance('1h');
  expect(effects).toEqual(['tick']);
});

it('nor does it delete a schedule that is submitted at the same moment', async () => {
  const { lts, effects } = await scene();
  await Promise.allSettled([lts.client.cancel(name), lts.client.submit(hourly), lts.client.cancel(name)]);
  await lts.advance('1h');
  expect(effects).toEqual(['tick']);
});

it('a cancel by task stops a single job', async () => {
  const { lts, effects, submit } = await scene();
  await submit({ delay: '1h' });
  await lts.client.cancel(name);
  await lts.advance('2h');
  expect(effects).toEqual([]);
});
