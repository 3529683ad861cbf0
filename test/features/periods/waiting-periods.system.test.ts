// System parts: none.
import { expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { played } from '../../kit/played.ts';

const name = { task_id: 'bill', node_group: 'shop' };
const daily = { ...name, cron_expression: '0 3 * * *', time_zone: 'UTC' };
const byDay = { data_period: { unit: 'DAY' } } as const;

/** Pauses the group over three times of a daily schedule. Returns the days that have run, and the open periods. */
async function afterPause(job: Partial<JobInput>): Promise<{ days: number[]; open: string[] }> {
  const days: number[] = [];
  const lts = await played({
    now: new Date('2090-11-01T00:00:00Z'),
    workers: { shop: ({ scheduledTime }) => void days.push(new Date(scheduledTime).getUTCDate()) },
  });
  const { client } = lts;
  await client.submit({ ...daily, ...job });
  await client.limits.setGroup({ node_group: 'shop', paused: true });
  await lts.advance('3d');
  await client.limits.setGroup({ node_group: 'shop', paused: false });
  await lts.advance('1h');
  return { days, open: (await client.schedules.get(name)).open_periods };
}

it.each<Partial<JobInput>>([
  {},
  { blocking_policy: { strategy: 'SERIAL' } },
  { rely_on_prev_cycle: false, blocking_policy: { strategy: 'CONCURRENT', limit: 1 } },
])('every period runs after a pause, in order, with %j', async (policy) => {
  expect(await afterPause({ ...byDay, ...policy })).toEqual({ days: [1, 2, 3], open: [] });
});

it('a period beyond the limit of the queue stays open', async () => {
  const job = { ...byDay, blocking_policy: { strategy: 'SERIAL', limit: 1 } } as const;
  expect(await afterPause(job)).toEqual({ days: [1, 2], open: ['2090-11-02'] });
});

it.each<Partial<JobInput>>([{ ...byDay, blocking_policy: { strategy: 'DISCARD_LATER' } }, {}])(
  'later times are discarded with %j',
  async (job) => {
    expect(await afterPause(job)).toEqual({ days: [1], open: [] });
  },
);
