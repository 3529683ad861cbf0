import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { backfill } from '../../../services/job-tracker/features/reruns/backfill.ts';
import { forecastSchedules } from '../../../services/job-tracker/features/schedules/lists/forecast-schedules.ts';
import type { BackfillScheduleRequest__Output } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleRequest.ts';
import type { BackfillScheduleResponse } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleResponse.ts';
import { minuteMs, ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

const hourMs = 60 * minuteMs;
let fixture: ScheduleFixture;

beforeEach(async () => {
  fixture = await ScheduleFixture.start();
});
afterEach(async () => {
  await fixture.stop();
});

/** Runs the times of the last hours of a schedule that did not exist then. */
function fill(hours: number, change: Partial<BackfillScheduleRequest__Output> = {}): Promise<BackfillScheduleResponse> {
  const name = { node_group: 'g', task_id: 'task', instance_id: '' };
  const period = { time_from: fixture.now - hours * hourMs, time_before: 0 };
  return backfill(fixture.fixture.parts, {
    ...{ ...name, ...period, at_once: 0, again: false, period: '', dry_run: false },
    ...change,
  });
}

/** Ends what runs until nothing is left, and returns the most runs that the worker had at once. */
async function work(): Promise<number> {
  let max = 0;
  await fixture.until(async () => {
    max = Math.max(max, fixture.worker.has.size);
    for (const id of [...fixture.worker.has.keys()]) fixture.worker.finish([id]);
    return (await fixture.states()).every((state) => state === 'SUCCEEDED');
  }, 'all runs have ended');
  return max;
}

describe('a backfill', () => {
  it('runs each time of a past period once, one after the other, also when the owner changes', async () => {
    await fixture.cron({ cron_expression: '0 * * * *' });
    const dry = await fill(5, { dry_run: true });
    expect([dry.scheduled_times?.length, dry.instance_ids]).toEqual([5, []]);
    expect(await fixture.runs()).toEqual([]);
    const call = { instance_id: fixture.newId(), time_from: fixture.now - 5 * hourMs, time_before: fixture.now };
    const made = await fill(5, call);
    expect(await fill(5, call)).toEqual(made);
    await fixture.got(1);
    await fixture.takeOver();
    expect(await work()).toBe(1);
    expect((await fixture.runs()).map(({ scheduledAt }) => scheduledAt)).toEqual(made.scheduled_times);
    expect(new Set(fixture.worker.got).size).toBe(5);
    expect(await fill(5, { ...call, instance_id: '' })).toMatchObject({ scheduled_times: [], skipped: 5 });
    expect((await fill(5, { ...call, instance_id: '', again: true })).instance_ids).toHaveLength(5);
  });

  it('keeps the order of its times when the reads of the store answer in another', async () => {
    await fixture.cron({ cron_expression: '0 * * * *' });
    const { periods } = fixture.fixture.parts.scheduler;
    const find = periods.find.bind(periods);
    vi.spyOn(periods, 'find').mockImplementationOnce((row) => setTimeout(50).then(() => find(row)));
    const made = await fill(3);
    await work();
    expect(fixture.worker.got).toEqual(made.instance_ids);
  });

  it('runs as many at once as it is told, if the schedule lets its runs overlap', async () => {
    await fixture.cron({ cron_expression: '0 * * * *', rely_on_prev_cycle: false });
    await fill(9, { at_once: 3 });
    expect(await work()).toBe(3);
    expect(await fixture.runs()).toHaveLength(9);
  });

  it('runs what failed, and says what it cannot do', async () => {
    await fixture.cron({ cron_expression: '0 * * * *' });
    await fill(2);
    await fixture.finish(await fixture.got(1), 'FAILED');
    await fixture.finish(await fixture.got(2));
    expect(await fill(2)).toMatchObject({ skipped: 1, scheduled_times: [expect.any(Number)] });
    await expect(fill(0)).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
    await expect(fill(2_000)).rejects.toMatchObject({ message: expect.stringContaining('more than 1000 times') });
    await expect(fill(1, { time_before: fixture.now + hourMs })).rejects.toMatchObject({
      message: expect.stringContaining('in the future'),
    });
    await expect(fill(1, { task_id: 'other' })).rejects.toMatchObject({ reason: 'NOT_FOUND' });
  });
});

it('a forecast counts the fires of all schedules in each step', async () => {
  await fixture.fixture.clock.advance(hourMs - (fixture.now % hourMs) + 1);
  await fixture.cron({ cron_expression: '*/20 * * * *' });
  await fixture.fixture.submit({ task_id: 'daily', cron_expression: '30 5 * * *' });
  await fixture.fixture.submit({ task_id: 'thrice', repeat_interval: hourMs, repeat_count: 3 });
  const { store, parts } = fixture.fixture;
  const ask = { node_group: '', node_groups: [], time_from: 0, time_before: 0, step: 0, page_size: 0 };
  const sources = {
    calendars: parts.calendars,
    catalog: parts.catalog,
    store,
    plans: parts.scheduler.plans,
    clock: parts.clock,
  };
  const day = await forecastSchedules(sources, ask);
  expect(day.fires).toHaveLength(24);
  expect(
    day.schedules?.map(({ task_id: task, fires }) => [task, fires?.reduce((a, b) => Number(a) + Number(b), 0)]),
  ).toEqual(
    expect.arrayContaining([
      ['task', 72],
      ['daily', 1],
    ]),
  );
  expect((await forecastSchedules(sources, { ...ask, page_size: 1 })).more).toBe((day.schedules?.length ?? 0) - 1);
  await expect(forecastSchedules(sources, { ...ask, step: 1 })).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
});
