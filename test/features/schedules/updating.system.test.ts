import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ScheduleRow } from '../../../services/job-tracker/store/schedule-store.ts';
import { toSchedule } from '../../../services/job-tracker/features/schedules/lists/schedule-views.ts';
import type { Schedule } from '../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJobFields } from '../../../shared/job/check-job.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

let fixture: ScheduleFixture;

beforeEach(async () => {
  fixture = await ScheduleFixture.start();
});

afterEach(async () => {
  await fixture.stop();
});

const least = { task_id: 'task', node_group: 'g' };
const fiveMs = 5 * minuteMs;

/** Lets time pass until the promise is settled, since a change waits for due times. */
async function ticking<T>(work: Promise<T>): Promise<T> {
  let isSettled = false;
  void work.then(
    () => (isSettled = true),
    () => (isSettled = true),
  );
  await fixture.until(() => isSettled, 'the change is made, or refused');
  return work;
}

const update = (
  change: object,
  more: { fields?: string[]; version?: number; instanceId?: string } = {},
): ReturnType<typeof fixture.control.update> =>
  ticking(
    fixture.control.update({
      ...{ ...fixture.name, instanceId: '', fields: [], version: 0, ...more },
      change: decodeJob(encodeJob(checkJobFields(change))),
    }),
  );
const job = async (): Promise<Job> => {
  const found = await fixture.control.get(fixture.name);
  return decodeJob(('schedule' in found ? found.schedule.job : found.job) ?? Buffer.alloc(0));
};

it('an update changes the named fields and keeps the others', async () => {
  const given = { type: 'mail', payload: 'hi', max_retry_times: 3, priority: 5, ext_params: { a: 'b' } };
  await fixture.cron({ ...given, misfire_policy: { action: 'FIRE_ALL', newest: 7 } });
  const { version } = (await fixture.row()) ?? { version: 0 };
  const changed = await update({ cron_expression: '*/5 * * * *' });
  expect(changed.schedule).toMatchObject({ state: 'ACTIVE', version: version + 1, type: 'mail', priority: 5 });
  expect(changed.nextTimes.every((at) => at % fiveMs === 0)).toBe(true);
  expect(await job()).toMatchObject({ ...given, payload: Buffer.from('hi'), cron_expression: '*/5 * * * *' });

  await update({ misfire_policy: { newest: 9 } }, { fields: ['misfire_policy.newest'] });
  expect(await job()).toMatchObject({ misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', newest: 9 } });
  await update({}, { fields: ['ext_params', 'max_retry_times', 'priority'] });
  const cleared = await job();
  expect([cleared.ext_params, cleared.max_retry_times, cleared.priority]).toEqual([{}, undefined, undefined]);
  expect(cleared).toMatchObject({ type: 'mail', cron_expression: '*/5 * * * *' });
});

it('an update keeps a schedule suspended, and the new times apply after its resume', async () => {
  await fixture.cron();
  await fixture.finish(await fixture.got(1));
  await fixture.control.suspend(fixture.name);
  const changed = await update({ cron_expression: '*/5 * * * *', payload: 'new' });
  expect(changed).toMatchObject({ schedule: { state: 'SUSPENDED', nextAt: undefined }, nextTimes: [] });
  await fixture.minutes(6);
  expect(fixture.worker.got).toHaveLength(1);
  await fixture.control.resume(fixture.name);
  const second = await fixture.instance(await fixture.got(2));
  expect([second.scheduledAt % fiveMs, second.job && decodeJob(second.job).payload]).toEqual([0, Buffer.from('new')]);
});

it('an update keeps the grid of a repeat, and counts its earlier runs', async () => {
  await fixture.repeat({ repeat_count: 3 });
  await fixture.finish(await fixture.got(1));
  const before = await fixture.row();
  await update({ payload: 'new' });
  expect(await fixture.row()).toMatchObject({ nextAt: before?.nextAt });
  await fixture.finish(await fixture.got(2));
  await update({ repeat_interval: 2 * minuteMs });
  expect(await fixture.row()).toMatchObject({ nextAt: (before?.nextAt ?? 0) + 2 * minuteMs });
  await expect(update({ repeat_count: 2 })).rejects.toMatchObject({ reason: 'NEVER_FIRES' });
  await fixture.finish(await fixture.got(3));
  await fixture.minutes(10);
  expect(fixture.worker.got).toHaveLength(3);
});

it('an update keeps the number of runs, and the time of the submission', async () => {
  await fixture.repeat({ repeat_count: -1 });
  const shown = async (): Promise<Schedule> => toSchedule((await fixture.row()) as ScheduleRow);
  const { created_at } = await shown();
  for (const [had, change] of [{ payload: 'new' }, { repeat_interval: 2 * minuteMs }, { priority: 1 }].entries()) {
    await fixture.finish(await fixture.got(had + 1));
    await update(change);
    expect(await shown()).toMatchObject({ fire_count: had + 1, created_at });
  }
  // Earlier runs count, even those from before there was a repeat_count.
  await expect(update({ repeat_count: 3 })).rejects.toMatchObject({ reason: 'NEVER_FIRES' });
  await update({ repeat_count: 4 });
  const row = await fixture.row();
  expect(toSchedule({ ...(row as ScheduleRow), job: undefined })).toMatchObject({
    fire_count: 3,
    job: { repeat_count: 4 },
  });
  await fixture.finish(await fixture.got(4));
  await fixture.minutes(10);
  expect(fixture.worker.got).toHaveLength(4);
});

it('a new submission starts the schedule again', async () => {
  await fixture.repeat({ repeat_count: 2 });
  await fixture.finish(await fixture.got(1));
  await update({ payload: 'new' });
  const before = toSchedule((await fixture.row()) as ScheduleRow);
  const anew = encodeJob({ ...least, cron_expression: '0 3 * * *', replace_on_exist: true });
  await fixture.fixture.parts.admission.submit([anew], false);
  const after = toSchedule((await fixture.row()) as ScheduleRow);
  expect([before.fire_count, after.fire_count]).toEqual([1, 0]);
  expect(Number(after.created_at)).toBeGreaterThan(Number(before.created_at));
});

it('an update can replace a cron expression by a repeat, and the other way round', async () => {
  await fixture.cron({ time_zone: 'Europe/Berlin' });
  await update({ repeat_interval: minuteMs });
  expect(await job()).toMatchObject({ cron_expression: '', time_zone: '', repeat_count: -1 });
  await update({ cron_expression: '0 3 * * *' });
  expect(await job()).toMatchObject({ cron_expression: '0 3 * * *', repeat_interval: 0, repeat_count: 0 });
  await expect(update({}, { fields: ['cron_expression'] })).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  await expect(update({}, { fields: ['task_id'] })).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  await expect(update({})).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
});

it('no update is lost when several arrive at the same time', async () => {
  await fixture.cron();
  await Promise.all([
    update({ payload: 'mine' }),
    update({ max_retry_times: 4 }),
    fixture.control.suspend(fixture.name),
    update({ type: 'mail' }),
    update({ execution_timeout: 5_000 }),
  ]);
  expect((await fixture.get()).schedule.state).toBe('SUSPENDED');
  const edited = { payload: Buffer.from('mine'), max_retry_times: 4, type: 'mail', execution_timeout: 5_000 };
  expect(await job()).toMatchObject(edited);

  const replacing = encodeJob({ ...least, cron_expression: '5 * * * *', replace_on_exist: true, priority: 9 });
  await Promise.all([
    update({ payload: 'newer' }),
    fixture.fixture.parts.admission.submit([replacing], false),
    update({ type: 'web' }),
  ]);
  expect(await job()).toMatchObject({ cron_expression: '5 * * * *', priority: 9, type: 'web' });
});

it('a repeated update applies once, and only to the given version', async () => {
  await fixture.cron();
  const instanceId = fixture.newId();
  await update({ payload: 'mine' }, { instanceId });
  await update({ payload: 'newer' });
  // Repeats the call, as if the first answer had been lost.
  await update({ payload: 'mine' }, { instanceId });
  expect(await job()).toMatchObject({ payload: Buffer.from('newer') });
  const { version } = (await fixture.get()).schedule;
  await expect(update({ type: 'x' }, { version: version - 1 })).rejects.toMatchObject({ reason: 'VERSION_CONFLICT' });
  expect((await update({ type: 'x' }, { version })).schedule.type).toBe('x');
  const run = await fixture.got(1);
  await expect(update({ type: 'y' }, { instanceId: run })).rejects.toMatchObject({ reason: 'INSTANCE_ID_CONFLICT' });
});
