/** Plays the fires of one schedule over weeks, while its calendar changes. */
import { expect, it } from 'vitest';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Calendar } from '../../../../../shared/grpc/generated/lts/v1/Calendar.ts';
import { checkJob } from '../../../../../shared/job/check-job.ts';
import { planOf, type SchedulePlan, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import { Calendars } from './calendars.ts';
import { decideFire, type DueSchedule } from '../firing/decide-fire.ts';

const weekends: Calendar = { rules: [{ days: ['SAT-SUN'] }] };
const at = (time: string): number => Date.parse(`2026-${time}Z`);

class PlayedSchedule {
  calendar = weekends;
  /** The answered times since the last `until`. */
  #answers: string[] = [];
  commits = 0;
  isOver = false;
  readonly #plan: SchedulePlan;
  readonly #candidates: Timetable;
  readonly #calendars: Calendars;
  #row: DueSchedule['row'];

  constructor(fields: object, start: string) {
    const job = { task_id: 't', node_group: 'g', time_zone: 'UTC', calendar: { name: 'c' }, ...fields };
    const createdAt = at(start);
    this.#plan = planOf(checkJob(job), createdAt) as SchedulePlan;
    this.#candidates = timetableOf(this.#plan, '');
    const nextAt = this.#candidates.next(createdAt) ?? 0;
    this.#row = { nodeGroup: 'g', taskId: 't', fires: 0, lastAt: undefined, createdAt, updatedAt: createdAt, nextAt };
    const catalog = { refresh: () => Promise.resolve(), entries: () => new Map([['c', { value: this.calendar }]]) };
    this.#calendars = new Calendars({ catalog, clock: {} as never, log: {} as never });
  }

  /** Fires at each stored time, and returns the answered times. */
  until(end: string): string[] {
    while (!this.isOver && this.#row.nextAt <= at(end)) this.#fire(this.#row.nextAt);
    return this.#answers.splice(0);
  }

  /** Fires once, after an outage. */
  lateAt(now: string): string[] {
    this.#fire(at(now));
    return this.#answers.splice(0);
  }

  #fire(now: number): void {
    const [row, plan] = [this.#row, this.#plan];
    const timetable = this.#calendars.firingTimetable(row, plan, this.#candidates, now);
    if (timetable instanceof LtsError) throw timetable;
    const due = { row, plan, timetable, live: [], backlog: { room: 9, full: '' } };
    const { runs, passed, nextAt, over, record } = decideFire(due, now, () => String(this.commits));
    const format = (time: number): string => new Date(time).toISOString().slice(5, 19).replace(/:00$/, '');
    this.#answers.push(
      ...passed.map(({ scheduledAt, state }) => `${format(scheduledAt)} ${state}`),
      ...runs.map(({ scheduledAt }) => format(scheduledAt)),
    );
    const delay = plan.times.kind === 'repeat' ? plan.times.interval : 0;
    const lastAt = runs.at(-1)?.scheduledAt ?? row.lastAt;
    this.#row = { ...row, fires: row.fires + runs.length, lastAt, nextAt: nextAt ?? now + delay, ...record };
    this.isOver = over;
    this.commits++;
  }
}

// 2 October 2026 is a Friday.
it('runs a Saturday that is opened later, and not a Monday that is closed later', () => {
  const schedule = new PlayedSchedule({ cron_expression: '0 9 * * *' }, '10-02T00:00');
  expect(schedule.until('10-02T12:00')).toEqual(['10-02T09:00']);
  schedule.calendar = { rules: [{ days: ['SUN'] }] };
  expect(schedule.until('10-05T08:59')).toEqual(['10-03T09:00']);
  schedule.calendar = { rules: [{ days: ['SUN-MON'] }] };
  expect(schedule.until('10-06T12:00')).toEqual(['10-06T09:00']);
});

it('moves to the day before when the day is closed after the last run', () => {
  const job = { cron_expression: '0 9 15 * *', calendar: { name: 'c', shift: 'PREVIOUS' } };
  const schedule = new PlayedSchedule(job, '08-01T00:00');
  expect(schedule.until('10-13T12:00')).toEqual(['08-14T09:00', '09-15T09:00']);
  schedule.calendar = { rules: [{ days: ['SAT-SUN', '2026-10-15'] }] };
  expect(schedule.until('11-30T00:00')).toEqual(['10-14T09:00', '11-13T09:00']);
});

it('ends after a time that has moved beyond the last day of its expression', () => {
  const job = { cron_expression: '0 0 9 31 10 ? 2026', calendar: { name: 'c', shift: 'NEXT' } };
  const schedule = new PlayedSchedule(job, '10-01T00:00');
  expect([schedule.until('12-31T00:00'), schedule.isOver]).toEqual([['11-02T09:00'], true]);
});

it('wakes once a minute while it is closed, and fires at the first open second', () => {
  const schedule = new PlayedSchedule({ cron_expression: '* * * * * *' }, '10-03T00:00:30');
  expect(schedule.until('10-05T00:00:01')).toEqual(['10-05T00:00', '10-05T00:00:01']);
  expect(schedule.commits).toBe(2 * 1_440 + 2);
});

it('stays alive while nothing is open, and counts only runs', () => {
  const schedule = new PlayedSchedule({ repeat_interval: 86_400_000, repeat_count: 2 }, '10-01T09:00');
  schedule.calendar = { rules: [{ days: ['MON-SUN'] }] };
  expect([schedule.until('11-06T12:00'), schedule.isOver]).toEqual([[], false]);
  schedule.calendar = weekends;
  expect([schedule.until('12-01T00:00'), schedule.isOver]).toEqual([['11-09T09:00', '11-10T09:00'], true]);
});

it('misses only open times in an outage', () => {
  const schedule = new PlayedSchedule({ cron_expression: '0 9 * * *' }, '10-03T00:00');
  expect(schedule.lateAt('10-04T12:00')).toEqual([]);
  expect(schedule.lateAt('10-07T12:00')).toEqual(['10-05T09:00 MISSED', '10-06T09:00 MISSED', '10-07T09:00']);
});

it('ends without a missed time if all that were left are closed later', () => {
  const schedule = new PlayedSchedule({ cron_expression: '0 9 * * *', end_time: at('10-08T00:00') }, '10-05T10:00');
  schedule.calendar = { rules: [{ days: ['2026-10-06..2026-10-07'] }] };
  expect([schedule.lateAt('10-09T12:00'), schedule.isOver]).toEqual([[], true]);
});

it('is on time at the first open time after an outage of closed ones', () => {
  const job = { cron_expression: '0 9 * * *', misfire_policy: { action: 'SKIP' } };
  expect(new PlayedSchedule(job, '10-03T00:00').lateAt('10-05T09:00:05')).toEqual(['10-05T09:00']);
});

it('lets a fixed delay wait for the next open moment', () => {
  const job = { repeat_interval: 10 * 3_600_000, repeat_count: -1, repeat_mode: 'FIXED_DELAY' };
  expect(new PlayedSchedule(job, '10-02T20:00:07').until('10-05T12:00')).toEqual([
    '10-02T20:00:07',
    '10-05T00:00',
    '10-05T10:00',
  ]);
});
