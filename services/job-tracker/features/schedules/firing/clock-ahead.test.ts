import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { checkJob, checkJobFields } from '../../../../../shared/job/check-job.ts';
import { planOf, planToText, type SchedulePlan, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import { changedJob } from '../edits/changed-job.ts';
import { changedPlan } from '../edits/changed-plan.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { newSeries, replacedSeries, setBackTo } from '../../../store/ran-record.ts';
import { decideFire } from './decide-fire.ts';
import { RanTimes } from './ran-times.ts';
import { resumedTime } from './resumed-time.ts';

const second = 1_000;
const minute = 60 * second;
const hour = 60 * minute;
const t0 = Math.floor(1_800_000_000_000 / hour) * hour;

/** A schedule whose clock the test sets. It fires like a tracker and ends each run at once. */
class PlayedSchedule {
  readonly ran: number[] = [];
  readonly missed: number[] = [];
  isOver = false;
  row: Pick<
    ScheduleRow,
    'nodeGroup' | 'taskId' | 'fires' | 'lastAt' | 'ran' | 'createdAt' | 'updatedAt' | 'nextAt' | 'plan'
  >;
  movedAt: number;
  #job: Job__Output;
  #plan: SchedulePlan;
  #timetable: Timetable;
  #ids = 0;

  constructor(job: object, createdAt: number) {
    this.#job = decodeJob(encodeJob(checkJob({ task_id: 't', node_group: 'g', ...job })));
    const plan = planOf(this.#job, createdAt);
    if (plan === undefined) throw new Error('no plan');
    this.#plan = plan;
    this.#timetable = timetableOf(plan, '');
    this.row = {
      nodeGroup: 'g',
      taskId: 't',
      plan: planToText(plan),
      fires: 0,
      lastAt: undefined,
      createdAt,
      updatedAt: createdAt,
      nextAt: this.#timetable.next(createdAt),
    };
    this.movedAt = createdAt;
  }

  /** Lets the clock run from one moment to another. Fires come on time. */
  play(from: number, to: number): void {
    for (let now = from; !this.isOver && (this.row.nextAt ?? Number.POSITIVE_INFINITY) <= to;) {
      const nextAt = this.row.nextAt as number;
      now = Math.max(now, nextAt);
      const backlog = { room: 1_000, full: 'full' };
      const due = { row: { ...this.row, nextAt }, plan: this.#plan, timetable: this.#timetable, live: [], backlog };
      const { runs, passed, over, record, ...decided } = decideFire(due, now, () => `id-${++this.#ids}`);
      const times = runs.map(({ scheduledAt }) => scheduledAt);
      this.ran.push(...times);
      this.missed.push(...passed.map(({ scheduledAt }) => scheduledAt));
      const lastAt = Math.max(this.row.lastAt ?? 0, ...times);
      this.row = {
        ...this.row,
        fires: this.row.fires + runs.length,
        lastAt: lastAt === 0 ? undefined : lastAt,
        ...record,
        nextAt: decided.nextAt,
      };
      if (record !== undefined) this.movedAt = now;
      this.isOver = over;
    }
  }

  suspend(): void {
    this.row = { ...this.row, nextAt: undefined };
  }

  resume(now: number): void {
    this.row = { ...this.row, ...newSeries(this.row, now), nextAt: this.resumed(now), updatedAt: now };
  }

  update(change: object, now: number): void {
    const changed = changedJob(this.#job, decodeJob(encodeJob(checkJobFields(change))), []);
    const standing = { row: this.row as ScheduleRow, plan: this.#plan, job: this.#job };
    const { plan, nextAt } = changedPlan(standing, changed, now);
    const replaced = { createdAt: now, plan: planToText(plan) };
    this.row = { ...this.row, ...replacedSeries(this.row, replaced), ...replaced, nextAt, fires: 0, updatedAt: now };
    this.#job = changed.job;
    this.#plan = plan;
    this.#timetable = timetableOf(plan, '');
  }

  /** Returns when the schedule would fire next if it were resumed now. */
  resumed(now: number): number {
    return resumedTime(this.row as ScheduleRow, { plan: this.#plan, timetable: this.#timetable }, now);
  }

  /** Corrects the schedule like the store does when the partition is taken after the clock was set back. */
  setBack(now: number): void {
    if (!this.isOver && (this.row.nextAt ?? 0) > now && Math.max(this.movedAt, this.row.updatedAt) > now) {
      this.row = { ...this.row, ...setBackTo(this.row, now), nextAt: now };
      this.movedAt = now;
    }
    this.row = { ...this.row, updatedAt: Math.min(this.row.updatedAt, now) };
  }
}

const everyMinute = { cron_expression: '* * * * *' };
const times = (from: number, to: number, step = minute): number[] =>
  Array.from({ length: Math.round((to - from) / step) + 1 }, (_, i) => from + i * step);

describe('a schedule whose clock was ahead', () => {
  it('continues at once when the clock is right again, and runs no time twice', () => {
    const schedule = new PlayedSchedule(everyMinute, t0 - 1);
    schedule.play(t0, t0 + 3 * minute + 10 * second);
    schedule.play(t0 + hour + 3 * minute + 10 * second, t0 + hour + 4 * minute + 30 * second);
    expect(schedule.ran).toEqual([
      ...times(t0, t0 + 3 * minute),
      ...times(t0 + hour + 3 * minute, t0 + hour + 4 * minute),
    ]);
    const before = schedule.ran.length;
    const right = t0 + 4 * minute + 30 * second;
    schedule.setBack(right);
    schedule.play(right, t0 + 2 * hour);
    const after = schedule.ran.slice(before);
    // Times that passed while the clock was ahead are owed as well.
    expect(after.slice(0, 3)).toEqual(times(t0 + 4 * minute, t0 + 6 * minute));
    expect(after).not.toContain(t0 + hour + 4 * minute);
    expect(schedule.ran.toSorted((a, b) => a - b)).toEqual(times(t0, t0 + 2 * hour));
  });

  it('survives further jumps while times that have already run are in the future', () => {
    const schedule = new PlayedSchedule(everyMinute, t0 - 1);
    schedule.play(t0, t0 + 10 * second);
    schedule.play(t0 + hour, t0 + hour + 55 * second);
    schedule.setBack(t0 + 65 * second);
    schedule.play(t0 + 65 * second, t0 + 10 * minute);
    schedule.play(t0 + 2 * hour, t0 + 2 * hour + 62 * second);
    schedule.setBack(t0 + 11 * minute + second);
    schedule.play(t0 + 11 * minute + second, t0 + 3 * hour);
    const all = times(t0, t0 + 3 * hour);
    expect(schedule.ran.toSorted((a, b) => a - b)).toEqual(all);
  });

  it('continues after it was created, resumed or replaced while the clock was ahead', () => {
    const made = new PlayedSchedule(everyMinute, t0 + hour - 1);
    made.play(t0 + hour, t0 + hour + 3 * minute);
    made.setBack(t0 + 3 * minute + second);
    made.play(t0 + 3 * minute + second, t0 + 5 * minute);
    expect(made.ran.slice(-2)).toEqual([t0 + 4 * minute, t0 + 5 * minute]);

    const resumed = new PlayedSchedule(everyMinute, t0 - 1);
    resumed.play(t0, t0 + minute);
    const at = t0 + hour + second;
    resumed.resume(at);
    resumed.play(at, t0 + hour + 3 * minute);
    resumed.setBack(t0 + 5 * minute);
    resumed.play(t0 + 5 * minute, t0 + hour + 5 * minute);
    const ran = resumed.ran.toSorted((a, b) => a - b);
    expect(ran).toEqual([...times(t0, t0 + minute), ...times(t0 + 5 * minute, t0 + hour + 5 * minute)]);
  });

  it('goes on at its interval, neither earlier nor twice, when it was made without a start while the clock was ahead', () => {
    const job = { repeat_interval: minute, repeat_count: 63 };
    const schedule = new PlayedSchedule(job, t0 + hour + second);
    schedule.play(t0 + hour + second, t0 + hour + 3 * minute);
    expect(schedule.ran).toEqual(times(t0 + hour + second, t0 + hour + 2 * minute + second));
    schedule.setBack(t0 + 5 * second);
    schedule.play(t0 + 5 * second, t0 + 2 * hour);
    expect(schedule.ran.slice(3)).toEqual([
      ...times(t0 + minute + second, t0 + hour - minute + second),
      t0 + hour + 3 * minute + second,
    ]);
    expect(schedule.isOver).toBe(true);
  });

  it('goes on at its new interval when that was changed while the clock was ahead', () => {
    const schedule = new PlayedSchedule({ repeat_interval: minute, repeat_count: -1 }, t0);
    schedule.play(t0, t0 + minute);
    schedule.play(t0 + hour, t0 + hour + second);
    schedule.update({ repeat_interval: 2 * minute }, t0 + hour + 2 * second);
    schedule.play(t0 + hour + 2 * second, t0 + hour + 2 * minute);
    expect(schedule.ran.slice(-2)).toEqual([t0 + hour, t0 + hour + 2 * minute]);
    schedule.setBack(t0 + 2 * minute + second);
    schedule.play(t0 + 2 * minute + second, t0 + 6 * minute);
    expect(schedule.ran.slice(-2)).toEqual([t0 + 4 * minute, t0 + 6 * minute]);
  });

  it('runs all times of its new interval that lie between runs of the old one, and none twice', () => {
    const schedule = new PlayedSchedule({ repeat_interval: 2 * minute, repeat_count: -1 }, t0);
    schedule.play(t0, t0 + 2 * minute);
    schedule.play(t0 + 6 * minute, t0 + 12 * minute);
    expect(schedule.ran).toEqual([0, 2, 6, 8, 10, 12].map((each) => t0 + each * minute));
    const right = t0 + 3 * minute + second;
    schedule.setBack(right);
    schedule.update({ repeat_interval: minute, trigger_time: t0 }, right);
    schedule.play(right, t0 + 20 * minute);
    expect(schedule.ran.toSorted((a, b) => a - b)).toEqual([
      ...[0, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12].map((each) => t0 + each * minute),
      ...times(t0 + 13 * minute, t0 + 20 * minute),
    ]);
  });

  it.each([
    ['cron', { cron_expression: '*/2 * * * *' }, { cron_expression: '*/3 * * * *' }],
    [
      'daily window',
      { repeat_interval: 2 * minute, daily_window: { from: '00:00', to: '23:59' } },
      { repeat_interval: 3 * minute },
    ],
  ])('does so by another %s as well, replaced before or after the clock is right again', (_what, job, change) => {
    for (const isRight of [true, false]) {
      const schedule = new PlayedSchedule(job, t0 - 1);
      schedule.play(t0, t0 + 2 * minute);
      schedule.play(t0 + 6 * minute, t0 + 12 * minute);
      const [ahead, right] = [t0 + 12 * minute + second, t0 + 2 * minute + second];
      if (!isRight) schedule.update(change, ahead);
      schedule.setBack(right);
      if (isRight) schedule.update(change, right);
      schedule.play(right, t0 + 15 * minute);
      // Times of both that ran do not run again.
      const ran = [0, 2, 3, 6, 8, 9, 10, 12, 15].map((each) => t0 + each * minute);
      expect(schedule.ran.toSorted((a, b) => a - b)).toEqual(ran);
    }
  });

  it('owes nothing from before it was made without a start, however late it fires first', () => {
    const job = { repeat_interval: minute, repeat_count: -1, misfire_policy: { action: 'FIRE_ALL' } };
    const schedule = new PlayedSchedule(job, t0 + second);
    schedule.play(t0 + 5 * minute, t0 + 5 * minute);
    expect([schedule.ran, schedule.missed]).toEqual([times(t0 + second, t0 + 4 * minute + second), []]);
  });

  it.each(['FIXED_RATE', 'FIXED_DELAY'])('waits for the start that was given, with %s', (repeat_mode) => {
    const job = { repeat_interval: minute, repeat_count: -1, repeat_mode, trigger_time: t0 + 5 * hour };
    const schedule = new PlayedSchedule(job, t0 + hour);
    schedule.setBack(t0);
    schedule.play(t0, t0 + 5 * hour);
    expect(schedule.ran).toEqual([t0 + 5 * hour]);
  });

  it('continues at once if it was resumed before its first run while the clock was ahead', () => {
    const schedule = new PlayedSchedule(everyMinute, t0 - 1);
    schedule.suspend();
    schedule.resume(t0 + hour + 1);
    schedule.play(t0 + hour + 1, t0 + hour + 2 * minute);
    expect(schedule.ran).toEqual(times(t0 + hour + minute, t0 + hour + 2 * minute));
    schedule.suspend();
    schedule.resume(t0 + 1);
    schedule.play(t0 + 1, t0 + hour + 3 * minute);
    expect(schedule.ran.slice(2)).toEqual([...times(t0 + minute, t0 + hour), t0 + hour + 3 * minute]);
  });

  it('does not end by a clock that was ahead and is set back within the hour', () => {
    const job = { ...everyMinute, end_time: t0 + 10 * minute };
    const schedule = new PlayedSchedule(job, t0 - 1);
    schedule.play(t0, t0 + second);
    schedule.play(t0 + 9_000 * hour, t0 + 9_000 * hour + 10 * minute);
    expect(schedule.isOver).toBe(false);
    schedule.setBack(t0 + 90 * second);
    schedule.play(t0 + 90 * second, t0 + 2 * hour);
    expect(schedule.isOver).toBe(true);
    // The last time ran too early.
    expect(schedule.ran.toSorted((a, b) => a - b)).toEqual(times(t0, t0 + 10 * minute));

    const late = new PlayedSchedule(job, t0 - 1);
    late.play(t0 + hour, t0 + 3 * hour);
    expect(late.isOver).toBe(true);
    expect(late.ran).toEqual([t0 + 10 * minute]);
  });

  it('waits for its fixed delay from the moment at which the clock was set back', () => {
    const job = { repeat_interval: minute, repeat_count: -1, repeat_mode: 'FIXED_DELAY' };
    const schedule = new PlayedSchedule(job, t0 - 1);
    schedule.row = { ...schedule.row, nextAt: t0 + 24 * hour };
    schedule.movedAt = t0 + 23 * hour;
    schedule.setBack(t0);
    schedule.play(t0, t0);
    expect(schedule.row).toMatchObject({ nextAt: t0 + minute });
    expect(new RanTimes(schedule.row).isSetBack).toBe(false);
  });

  it('waits for its fixed delay when it is resumed by a clock that was set back to before its first run', () => {
    const job = { repeat_interval: minute, repeat_count: -1, repeat_mode: 'FIXED_DELAY' };
    const schedule = new PlayedSchedule(job, t0 + 5 * hour);
    schedule.play(t0 + 5 * hour, t0 + 5 * hour);
    expect(schedule.ran).toEqual([t0 + 5 * hour]);
    schedule.suspend();
    expect(schedule.resumed(t0)).toBe(t0 + minute);
    const unborn = new PlayedSchedule({ ...job, trigger_time: t0 + 5 * hour }, t0);
    unborn.suspend();
    expect(unborn.resumed(t0)).toBe(t0 + 5 * hour);
  });

  it('skips no time when it replaces a schedule with a fixed delay that ran while the clock was ahead', () => {
    const job = { repeat_interval: hour, repeat_count: -1, repeat_mode: 'FIXED_DELAY', trigger_time: t0 + 2 * hour };
    const delayed = new PlayedSchedule(job, t0);
    delayed.play(t0 + 2 * hour, t0 + 2 * hour);
    expect(delayed.ran).toEqual([t0 + 2 * hour]);
    const replacing = new PlayedSchedule(everyMinute, t0 + 1);
    replacing.row = { ...replacing.row, ...newSeries(delayed.row, t0 + 1) };
    replacing.play(t0 + 1, t0 + 2 * hour + minute);
    expect(replacing.ran).toEqual([...times(t0 + minute, t0 + 2 * hour - minute), t0 + 2 * hour + minute]);
  });

  const step: fc.Arbitrary<{ goOn?: number; ahead?: number; pause?: boolean }> = fc.oneof(
    fc.record({ goOn: fc.integer({ min: second, max: 4 * minute }) }),
    fc.record({ ahead: fc.constantFrom(0, 0, 10 * minute, hour, 100 * minute) }),
    fc.constant({ pause: true }),
  );
  it('runs no time twice and skips none when it is resumed, however often the clock jumps', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 30 }),
        fc.constantFrom('SKIP', 'FIRE_ONCE', 'FIRE_ALL'),
        (steps, action) => {
          const schedule = new PlayedSchedule({ ...everyMinute, misfire_policy: { action } }, t0 - 1);
          let [right, ahead, isPaused] = [t0, 0, false];
          for (const { goOn = 0, ahead: jump = ahead, pause = false } of steps) {
            const now = right + jump;
            if (jump !== ahead && !isPaused) schedule.setBack(now);
            ahead = jump;
            if (pause && !isPaused) schedule.suspend();
            else if (pause) {
              const answered = new Set([...schedule.ran, ...schedule.missed]);
              let open = Math.ceil(now / minute) * minute;
              while (answered.has(open)) open += minute;
              expect(schedule.resumed(now)).toBeLessThanOrEqual(open);
              schedule.resume(now);
            }
            isPaused = pause !== isPaused;
            if (!isPaused) schedule.play(now, now + goOn);
            right += goOn;
          }
          expect(new Set(schedule.ran).size).toBe(schedule.ran.length);
        },
      ),
      { numRuns: 300 },
    );
  });

  it('keeps a short record, however often the clock is wrong', () => {
    const schedule = new PlayedSchedule(everyMinute, t0 - 1);
    let now = t0;
    for (let i = 0; i < 500; i++) {
      schedule.play(now, now + 2 * minute);
      schedule.play(now + hour, now + hour + 2 * minute);
      now += 5 * minute + 7;
      schedule.setBack(now);
    }
    expect(schedule.row.ran?.length).toBeLessThan(1_100);
    expect(new Set(schedule.ran).size).toBe(schedule.ran.length);
  });
});
