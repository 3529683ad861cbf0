import { expect, it } from 'vitest';
import type { Fire, PassedTime } from '../../services/job-tracker/store/schedule-store.ts';
import type { Outcome, Transition } from '../../services/job-tracker/store/transitions.ts';
import { runKey } from '../../services/job-tracker/store/task-key.ts';
import { Random } from './random.ts';
import { ScheduleHistory } from './schedule-history.ts';
import { makeSchedule, type SimSchedule } from './make-schedule.ts';
import { type StoredSchedule, Tables } from './store/rows.ts';

const minute = 60_000;
const hour = 60 * minute;
const t0 = 500_000 * hour;

/** A schedule that fires every minute. The test invents its fires. */
class PlayedSchedule {
  readonly violations: string[] = [];
  readonly #history: ScheduleHistory;
  readonly #schedule: SimSchedule = {
    ...makeSchedule(new Random(1), 'a', 'task', 'g', '', 0),
    ...{ periodMs: minute, times: 'cron', count: -1, blocking: { strategy: 'DISCARD_LATER', limit: 1 } },
    misfire: { action: 'FIRE_ONCE', threshold: minute, newest: 1, window: 0 },
  };

  constructor(createdAt: number, nextAt: number, times: SimSchedule['times'] = 'cron') {
    Object.assign(this.#schedule, { times, startAt: 0 });
    this.#history = new ScheduleHistory(new Map([['a', this.#schedule]]), false, (_, text) =>
      this.violations.push(text),
    );
    this.#commit(
      { kind: 'enroll', id: 'a', nodeGroup: 'g', taskId: 'task', createdAt, nextAt, plan: '' },
      { result: 'accepted' },
    );
  }

  fires(
    at: number,
    from: number,
    nextAt: number,
    runs: readonly number[],
    passed: readonly Partial<PassedTime>[] = [],
  ): void {
    const fire: Partial<Fire> = {
      ...{ kind: 'fire', sched: 1, at, from, nextAt, over: false },
      runs: runs.map((time) => ({
        ...{ id: `run-${time}`, taskKey: runKey('task', true, time), scheduledAt: time, held: true, counts: true },
      })),
      passed: passed.map((each) => ({ id: '', taskKey: '', scheduledAt: 0, state: 'DISCARDED', message: '', ...each })),
    };
    this.#commit(fire, { applied: true });
  }

  resumed(at: number, nextAt: number): void {
    this.#commit({ kind: 'alter', change: 'resume', at, nextAt }, { result: 'done' });
  }

  setBack(nextAt: number): void {
    this.#history.setBack({ sched: 1, nextAt } as StoredSchedule);
  }

  /** Returns what the check at the end says about this next time. */
  overdue(nextAt: number, now: number, slackMs: number): string[] {
    const stored = { sched: 1, state: 'ACTIVE', nextAt };
    return this.#history.overdue({ schedules: new Map([['task', stored]]) } as unknown as Tables, now, slackMs);
  }

  #commit(t: object, outcome: object): void {
    const { kind } = t as Transition;
    this.#history.applied(t as Transition, { kind, sched: 1, ...outcome } as Outcome, new Tables(1));
  }
}

/**
 * Returns a schedule that ran, discarded two times and ran again while its clock was an hour ahead, which was then set
 * right.
 */
function ranAhead(): PlayedSchedule {
  const schedule = new PlayedSchedule(t0 + hour - 1, t0 + hour);
  for (const [i, runs] of [true, false, false, true].entries()) {
    const time = t0 + hour + i * minute;
    schedule.fires(time, time, time + minute, runs ? [time] : [], runs ? [] : [{ scheduledAt: time }]);
  }
  schedule.setBack(t0 + hour + 30_000);
  return schedule;
}

it('allows a schedule to skip times that it discarded between two runs while its clock was ahead, and no others', () => {
  const right = ranAhead();
  right.fires(t0 + hour + 30_000, t0 + hour + 30_000, t0 + hour + 4 * minute, []);
  expect(right.violations).toEqual([]);
  const silent = ranAhead();
  silent.fires(t0 + hour + 30_000, t0 + hour + 30_000, t0 + hour + 5 * minute, []);
  expect(silent.violations).toEqual([expect.stringContaining('fires next at')]);
});

it('allows the same when the clock reaches these times several fires after it was set back', () => {
  const violationsWith = (nextAt: number): string[] => {
    const schedule = ranAhead();
    const [first, second] = [t0 + hour - 2 * minute, t0 + hour - minute];
    schedule.setBack(first);
    schedule.fires(first, first, second, [first]);
    schedule.fires(second, second, nextAt, [second]);
    return schedule.violations;
  };
  expect(violationsWith(t0 + hour + 4 * minute)).toEqual([]);
  expect(violationsWith(t0 + hour + 5 * minute)).toEqual([expect.stringContaining('fires next at')]);
});

it('counts a row that summarises missed times for the first of them', () => {
  for (const earlier of [60, 59]) {
    const schedule = new PlayedSchedule(t0 - 1, t0);
    // The clock was ahead, so earlier answers may be forgotten.
    schedule.resumed(t0 + hour - 1, t0 + hour);
    schedule.setBack(t0);
    schedule.fires(t0, t0, t0 + minute, [t0]);
    const message = `missed; and ${earlier} earlier times from ${new Date(t0 + minute).toISOString()} on`;
    const last = t0 + 61 * minute;
    schedule.fires(
      last + minute,
      t0 + minute,
      last + 2 * minute,
      [last + minute],
      [{ scheduledAt: last, state: 'MISSED', message }],
    );
    expect(schedule.violations).toEqual(earlier === 60 ? [] : [expect.stringContaining('sums up 59 times')]);
  }
});

it('allows a summary of missed times to begin at a time that was discarded before the clock was set back', () => {
  const violationsWith = (firstMinute: number, earlier: number): string[] => {
    const schedule = new PlayedSchedule(t0 - 1, t0);
    schedule.fires(t0, t0, t0 + minute, [t0]);
    for (const time of [t0 + minute, t0 + 2 * minute])
      schedule.fires(time, time, time + minute, [], [{ scheduledAt: time }]);
    schedule.setBack(t0 - hour);
    schedule.fires(t0 - hour, t0 - hour, t0 - hour + minute, [t0 - hour]);
    const message = `missed; and ${earlier} earlier times from ${new Date(t0 + firstMinute * minute).toISOString()} on`;
    const summary = { scheduledAt: t0 + hour, state: 'MISSED', message } as const;
    const now = t0 + hour + minute;
    schedule.fires(now, t0 - hour + minute, now + minute, [now], [summary]);
    return schedule.violations;
  };
  // The minutes 1 and 2 were discarded, and minute 3 is the first without a row.
  expect(violationsWith(1, 59)).toEqual([]);
  expect(violationsWith(2, 58)).toEqual([]);
  expect(violationsWith(3, 57)).toEqual([]);
  expect(violationsWith(4, 56)).toEqual([expect.stringContaining('they are 57')]);
  expect(violationsWith(1, 57)).toEqual([expect.stringContaining('they are 59')]);
});

it('gives a fixed delay the same slack as a grid, for an owner whose clock is a little ahead', () => {
  for (const times of ['cron', 'delay'] as const) {
    const schedule = new PlayedSchedule(t0, t0, times);
    const due = times === 'delay' ? t0 + minute : t0;
    expect(schedule.overdue(due + 2_000, t0, 2_000)).toEqual([]);
    expect(schedule.overdue(due + 2_001, t0, 2_000)).toEqual([expect.stringContaining('is silent until')]);
  }
});
