/** A deleted schedule can be restored. */
import { expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { played } from '../../kit/played.ts';

const name = { task_id: 'sync', node_group: 'etl' };
const hourly = { ...name, cron_expression: '0 * * * *', time_zone: 'UTC', payload: 'all' };

async function scheduled(job: Partial<JobInput>) {
  const effects: string[] = [];
  const lts = await played({
    now: new Date('2091-01-01T00:30:00Z'),
    workers: { etl: ({ job, scheduledTime }) => void effects.push(`${scheduledTime.getUTCHours()} ${job.text()}`) },
  });
  await lts.client.submit({ ...name, ...job });
  return { lts, effects, schedules: lts.client.schedules };
}

it.each<[string, Partial<JobInput>]>([
  ['a plain schedule', {}],
  [
    'one that makes up for all missed times',
    { misfire_policy: { action: 'FIRE_ALL' }, replace_on_exist: true, request_id: 'first' },
  ],
  ['one with data periods', { data_period: { unit: 'HOUR' } }],
])('restores %s suspended, with its last job, and fires no missed time', async (_, more) => {
  const { lts, effects, schedules } = await scheduled({ ...hourly, ...more });
  await lts.advance('1h');
  await schedules.update({ ...name, payload: 'edited' });
  await schedules.delete(name);
  await lts.advance('3h');

  expect(await schedules.restore(name)).toMatchObject({ changed: true });
  await lts.advance('2h');
  expect((await schedules.get(name)).state).toBe('SCHEDULE_STATE_SUSPENDED');
  await schedules.resume(name);
  expect(await schedules.restore(name)).toMatchObject({ changed: false });
  await lts.advance('1h');
  expect(effects).toEqual(['1 all', '7 edited']);
});

it('warns that a count and an interval begin anew', async () => {
  const { schedules } = await scheduled({ repeat_interval: '1h', repeat_count: 2 });
  await schedules.delete(name);
  expect((await schedules.restore(name)).warnings).toEqual([
    expect.stringContaining('its 2 runs are counted anew'),
    expect.stringContaining('its interval is counted from now'),
  ]);
});

it('refuses a schedule without a time left, and an unknown one', async () => {
  const { lts, schedules } = await scheduled({ ...hourly, end_time: new Date('2091-01-01T01:30:00Z') });
  await lts.advance('5h');
  await expect(schedules.restore(name)).rejects.toThrow('would never fire');
  await expect(schedules.restore({ ...name, task_id: 'other' })).rejects.toMatchObject({ reason: 'NOT_FOUND' });
});

it('leaves a single job that has taken the task', async () => {
  const { lts, effects, schedules } = await scheduled({ ...hourly, replace_on_exist: true });
  await schedules.delete(name);
  await lts.client.submit({ ...name, payload: 'once', delay: '1h' });
  await expect(schedules.restore(name)).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE' });
  await lts.advance('2h');
  expect(effects).toEqual([expect.stringContaining('once')]);
});
