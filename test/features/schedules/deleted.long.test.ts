import { expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import { played } from '../../kit/played.ts';

const name = { node_group: 'shop', task_id: 'report' };
const daily = { ...name, cron_expression: '0 3 * * *' };
const fail = (): never => {
  throw new Error('no data');
};

it('a deleted schedule is listed with its versions, and returns with them and without its failures', async () => {
  const lts = (await played({ workers: { shop: fail } })) as PlayedScheduler;
  const deleted = async (): Promise<unknown> =>
    (await lts.call('ScheduleService/ListSchedules', { state: 'SCHEDULE_STATE_DELETED' })).schedules.map(
      ({ job }) => job?.task_id,
    );
  const failing = async (): Promise<number> =>
    (await lts.call('ScheduleService/ListSchedules', { failing: true })).schedules.length;
  const priorities = async (): Promise<unknown> =>
    (await lts.call('ScheduleService/ListScheduleVersions', name)).versions.map(({ job }) => job?.priority);
  await lts.client.submit({ ...daily, priority: 1 });
  await lts.call('ScheduleService/UpdateSchedule', { ...name, job: { priority: 2 } });
  await lts.advance('1d');
  expect(await failing()).toBe(1);

  await lts.call('ScheduleService/DeleteSchedule', name);
  expect([await deleted(), await priorities()]).toEqual([['report'], [2, 1]]);
  await lts.call('ScheduleService/RestoreSchedule', name);
  await lts.call('ScheduleService/UpdateSchedule', { ...name, restore_version: 1 });
  expect([await deleted(), await priorities(), await failing()]).toEqual([[], [1, 2, 2, 1], 0]);
  await lts.call('ScheduleService/ResumeSchedule', name);
  await lts.advance('1d');
  expect(await failing()).toBe(1);
});

it('a forecast leaves out a skipped time', async () => {
  const lts = (await played({ workers: { shop: () => undefined } })) as PlayedScheduler;
  for (const task_id of ['report', 'twin']) await lts.client.submit({ ...daily, task_id });
  await lts.call('ScheduleService/SkipNextTime', name);
  const { schedules } = await lts.call('ScheduleService/ForecastSchedules', {});
  expect(schedules.map(({ task_id: task }) => task)).toEqual(['twin']);
});

it('an undone dismissal opens its failure and its period again', async () => {
  const lts = (await played({ workers: { shop: fail } })) as PlayedScheduler;
  await lts.client.submit({ ...daily, data_period: { unit: 'DAY' } });
  await lts.advance('1d');
  await lts.advance('5m');
  const open = async (): Promise<unknown> => [
    (await lts.call('AdminService/ListInstances', { ...name, failure_state: 'FAILURE_STATE_OPEN' })).instances.length,
    (await lts.call('ScheduleService/GetSchedule', name)).schedule?.open_periods.length,
  ];
  const before = await open();
  await lts.call('JobService/DismissFailures', name);
  expect(await open()).toEqual([0, 0]);
  await lts.call('JobService/DismissFailures', { ...name, undo: true });
  await lts.advance('5m');
  expect([before, await open()]).toEqual([
    [1, 1],
    [1, 1],
  ]);
});
