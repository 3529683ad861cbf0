import { expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { played } from '../../kit/played.ts';
import { scene } from '../../harness/played/scene.ts';

it('a schedule with @never runs only as a follower or by hand, also after a resume and an edit', async () => {
  const ran: string[] = [];
  const lts = await played({ now: '2031-03-01T12:00:00Z', workers: { g: ({ job }) => void ran.push(job.taskId) } });
  const { client } = lts;
  const book = { node_group: 'g', task_id: 'book' };
  await client.submit({ ...book, cron_expression: '@never' });
  await client.submit({ node_group: 'g', task_id: 'collect', cron_expression: '@daily', followers: ['book'] });
  await lts.advance('1d');
  await client.schedules.suspend(book);
  await client.schedules.resume(book);
  await client.schedules.update({ ...book, cron_expression: '@daily' });
  await client.schedules.update({ ...book, cron_expression: '@never' });
  await lts.advance('1d');
  await client.schedules.trigger(book);
  await lts.settle();
  expect(ran).toEqual(['collect', 'book', 'collect', 'book', 'book']);
  expect(await client.schedules.get(book)).toMatchObject({
    state: 'SCHEDULE_STATE_ACTIVE',
    next_fire_time: 0,
    next_fire_times: [],
  });
  expect((await client.schedules.preview({ cron_expression: '@never' })).fire_times).toEqual([]);
  await expect(
    client.submit({ ...book, cron_expression: '@never', time_zone: 'UTC', calendar: { name: 'days' } }),
  ).rejects.toThrow('has no times');
});

it('two callers who have seen the same runs trigger one', async () => {
  const { lts, submit, effects } = await scene();
  await submit({ cron_expression: '@never', payload: 'debit' });
  const orders = [0, 1].map(() => ({
    task_id: 't',
    node_group: 'g',
    instance_id: newId(lts.now.getTime()),
    unless_run_after: 1,
  }));
  const calls = await Promise.allSettled(
    [...orders, ...orders.slice(0, 1)].map((each) => lts.client.schedules.trigger(each)),
  );
  await lts.advance('1m');
  expect(calls).toMatchObject([
    { status: 'fulfilled' },
    { reason: { reason: 'VERSION_CONFLICT' } },
    { status: 'fulfilled' },
  ]);
  expect(effects).toEqual(['debit']);
});
