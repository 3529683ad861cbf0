import { beforeEach, describe, expect, it } from 'vitest';
import { silentLogger } from '../../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { ScheduleKey, ScheduleRow } from '../../../store/schedule-store.ts';
import { FireTimer } from './fire-timer.ts';
import type { Firing } from './firing.ts';

type Fired = Parameters<Firing['fire']>[2];

const policy = { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false };

/** A timer on a store in memory. The test decides how fires are answered. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly groups = new OwnedGroups(100);
  readonly stored = new Map<number, ScheduleRow>();
  readonly fires: { row: ScheduleRow; at: number; fired: Fired }[] = [];
  readonly reads: number[] = [];
  readonly rested: ScheduleRow[] = [];
  /** Undefined means that the test answers each fire itself. */
  answer: 'moves' | 'fails' | 'slowly' | undefined = 'moves';
  /** Returns the next interval of a schedule when the answer is 'slowly'. */
  stepMs: (row: ScheduleRow) => number = () => 86_400_000;
  /** Duration of each decision, in milliseconds. */
  decisionMs = 0;
  /** Fires that wait for the next commit. Undefined means that no commit runs. */
  #waiting: { row: ScheduleRow; fired: Fired }[] | undefined;
  readsFail = false;
  /** Duration of each read of a page, in milliseconds. */
  readMs = 0;
  /** Number of rows of each fire. */
  rows = 1;
  readonly timer: FireTimer;

  constructor() {
    const store = {
      readSchedules: (partition: number, after: ScheduleKey | undefined, until: number, limit: number) => {
        if (this.readsFail) return Promise.reject(new Error('no'));
        const rows = [...this.stored.values()].filter(
          ({ nextAt = Number.POSITIVE_INFINITY, sched }) =>
            nextAt <= until &&
            (after === undefined || nextAt > after.nextAt || (nextAt === after.nextAt && sched > after.sched)),
        );
        rows.sort((a, b) => (a.nextAt ?? 0) - (b.nextAt ?? 0) || a.sched - b.sched);
        this.reads.push(limit);
        const page = partition === 0 ? rows.slice(0, limit) : [];
        return this.readMs === 0 ? Promise.resolve(page) : this.clock.sleep(this.readMs).then(() => page);
      },
      readSchedule: (_group: string, taskId: string) =>
        Promise.resolve([...this.stored.values()].find((row) => row.taskId === taskId)),
    };
    const firing = {
      fire: (_owned: unknown, row: ScheduleRow, fired: Fired) => {
        this.fires.push({ row, at: this.clock.now(), fired });
        this.clock.stand(this.decisionMs);
        if (this.answer === 'slowly') this.#commit({ row, fired });
        if (this.answer === 'fails') setImmediate(() => fired(undefined, undefined, new Error('failed') as never));
        if (this.answer === 'moves') setImmediate(() => this.moved(row, fired));
        return this.rows;
      },
    } as unknown as Firing;
    this.timer = new FireTimer({
      groups: this.groups,
      store,
      firing,
      rests: (_partition, row) => this.rested.push(row),
      clock: this.clock,
      log: silentLogger,
    });
    this.own(0);
  }

  own(partition: number): void {
    this.groups.adopt(
      { partition, epoch: 1 },
      { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
    );
  }

  row(sched: number, inMs: number, nodeGroup = 'g'): ScheduleRow {
    const row: ScheduleRow = {
      sched,
      version: 1,
      id: `id-${sched}`,
      nodeGroup,
      taskId: `t${sched}`,
      type: 'default',
      priority: 100,
      needFeedback: false,
      submitNodeGroup: '',
      policy,
      plan: '',
      state: 'ACTIVE',
      nextAt: this.clock.now() + inMs,
      fires: 0,
      lastAt: undefined,
      createdAt: 0,
      updatedAt: 0,
      job: undefined,
    };
    this.stored.set(sched, row);
    return row;
  }

  /** Stores a fire and advances the schedule. */
  moved(row: ScheduleRow, fired: Fired, byMs = 86_400_000): void {
    const next = { ...row, nextAt: (row.nextAt ?? 0) + byMs };
    this.stored.set(row.sched, next);
    fired(next, { kind: 'fire', applied: true, again: false, runs: [] }, undefined);
  }

  /** Commits the fires after 50 ms. Later ones wait for the next commit. */
  #commit(...fires: { row: ScheduleRow; fired: Fired }[]): void {
    if (this.#waiting !== undefined) return void this.#waiting.push(...fires);
    this.#waiting = [];
    this.clock.after(50, () => {
      const next = this.#waiting ?? [];
      this.#waiting = undefined;
      if (next.length > 0) this.#commit(...next);
      for (const { row, fired } of fires) this.moved(row, fired, this.stepMs(row));
    });
  }

  /** Returns how late the fires of a group were, in milliseconds. */
  latenesses(nodeGroup: string): number[] {
    return this.fires.filter(({ row }) => row.nodeGroup === nodeGroup).map(({ row, at }) => at - (row.nextAt ?? 0));
  }

  firedScheds(): number[] {
    return this.fires.map(({ row }) => row.sched);
  }
}

describe('FireTimer', () => {
  let fixture: Fixture;

  beforeEach(() => {
    fixture = new Fixture();
  });

  it('limits the runs and passed times that are being committed, however many one fire has', async () => {
    fixture.answer = undefined;
    fixture.rows = 1_001;
    for (let sched = 1; sched <= 4; sched++) fixture.row(sched, -1);
    fixture.timer.adopted(0);
    await fixture.clock.advance(10);
    expect(fixture.firedScheds()).toEqual([1, 2]);
    const [first] = fixture.fires;
    if (first !== undefined) fixture.moved(first.row, first.fired);
    await fixture.clock.advance(10);
    expect(fixture.firedScheds()).toEqual([1, 2, 3]);
  });

  it('fires schedules that it has read or was given, but no removed ones', async () => {
    for (const sched of [1, 2, 3]) fixture.row(sched, sched * 1_500);
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    const begun = fixture.clock.now();
    fixture.timer.put(0, fixture.row(4, 2_000));
    fixture.timer.remove(0, 'g', 't2');
    await fixture.clock.advance(5_000);
    expect(fixture.fires.map(({ row, at }) => [row.sched, at - (row.nextAt ?? 0)])).toEqual([
      [1, 0],
      [4, 0],
      [3, 0],
    ]);
    expect(fixture.clock.now() - begun).toBe(5_000);
  });

  it('reads on as time passes, and fires schedules that were far ahead at first', async () => {
    fixture.row(1, 3_600_000);
    fixture.timer.adopted(0);
    await fixture.clock.advance(3_599_999);
    expect(fixture.fires).toEqual([]);
    await fixture.clock.advance(1);
    expect(fixture.firedScheds()).toEqual([1]);
    // The horizon of ten seconds is read twice.
    expect(fixture.reads.length).toBeLessThan(1_000);
  });

  it('repeats a fire that was not stored', async () => {
    fixture.row(1, 1_000);
    fixture.answer = 'fails';
    fixture.timer.adopted(0);
    await fixture.clock.advance(1_100);
    expect(fixture.fires).toHaveLength(1);
    fixture.answer = 'moves';
    await fixture.clock.advance(600);
    expect(fixture.fires).toHaveLength(2);
    await fixture.clock.advance(5_000);
    expect(fixture.fires).toHaveLength(2);
  });

  it('repeats a failed read', async () => {
    fixture.row(1, 300);
    fixture.readsFail = true;
    fixture.timer.adopted(0);
    await fixture.clock.advance(400);
    fixture.readsFail = false;
    await fixture.clock.advance(400);
    expect(fixture.firedScheds()).toEqual([1]);
  });

  it('reads a schedule again when the store has refused its fire', async () => {
    const row = fixture.row(1, 100);
    fixture.answer = undefined;
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    fixture.stored.set(1, { ...row, version: 2, nextAt: fixture.clock.now() + 1_000 });
    fixture.fires[0]?.fired(undefined, { kind: 'fire', applied: false, again: false, runs: [] }, undefined);
    await fixture.clock.advance(1_000);
    expect(fixture.fires.map(({ row: { version } }) => version)).toEqual([1, 2]);
  });

  it('ignores the outcome of a fire when the schedule was replaced meanwhile', async () => {
    const row = fixture.row(1, 100);
    fixture.answer = undefined;
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    fixture.timer.put(0, { ...row, version: 2, nextAt: fixture.clock.now() + 500 });
    fixture.fires[0]?.fired(
      { ...row, nextAt: fixture.clock.now() + 100 },
      { kind: 'fire', applied: true, again: false, runs: [] },
      undefined,
    );
    await fixture.clock.advance(1_000);
    expect(fixture.fires.map(({ row: { version } }) => version)).toEqual([1, 2]);
  });

  it('reports a schedule without a next time', async () => {
    const row = fixture.row(1, 100);
    fixture.answer = undefined;
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    fixture.fires[0]?.fired(
      { ...row, nextAt: undefined },
      { kind: 'fire', applied: true, again: false, runs: [] },
      undefined,
    );
    expect(fixture.rested).toHaveLength(1);
  });

  it('fires nothing of a partition that is being released or was lost', async () => {
    fixture.row(1, 1_000);
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    const owned = fixture.groups.partitions.get(0);
    if (owned !== undefined) owned.leaving = true;
    await fixture.clock.advance(2_000);
    fixture.groups.drop(0);
    fixture.timer.dropped();
    await fixture.clock.advance(2_000);
    expect(fixture.fires).toEqual([]);
  });

  it('fires all of many overdue schedules in their order, with a limited part of them in memory', async () => {
    for (let sched = 1; sched <= 30_000; sched++) fixture.row(sched, -100_000 + sched);
    fixture.answer = undefined;
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    // Unanswered fires do not exceed the maximum in flight.
    expect(fixture.fires).toHaveLength(2_000);
    expect(fixture.reads.reduce((sum, limit) => sum + limit, 0)).toBeLessThanOrEqual(23_000);
    fixture.answer = 'moves';
    for (const { row, fired } of [...fixture.fires]) fixture.moved(row, fired);
    await fixture.clock.advance(3_000);
    expect(fixture.firedScheds()).toEqual(Array.from({ length: 30_000 }, (_, index) => index + 1));
  });

  it('leaves schedules that exceed its memory to the store, and still fires them', async () => {
    fixture.timer.adopted(0);
    await fixture.clock.advance(100);
    // The schedules come from the latest to the first, all within the horizon.
    for (let sched = 25_000; sched >= 1; sched--)
      fixture.timer.put(0, fixture.row(sched, 1_000 + Math.floor(sched / 10)));
    await fixture.clock.advance(10_000);
    expect(fixture.fires).toHaveLength(25_000);
    expect(new Set(fixture.firedScheds()).size).toBe(25_000);
  });

  describe.each([
    ['every millisecond', 5_000, -1, 20],
    ['one day behind', 5_000, -86_400_000, 100_000],
    ['more than memory takes', 25_000, -86_400_000, 1_000],
  ])('beside a flood that stays behind: %s', (_name, flood, sinceMs, floodStepMs) => {
    beforeEach(() => {
      fixture.answer = 'slowly';
      fixture.stepMs = ({ nodeGroup }) => (nodeGroup === 'flood' ? floodStepMs : 1_000);
      for (let sched = 1; sched <= flood; sched++) fixture.row(sched, sinceMs, 'flood');
    });

    it('fires other schedules on time', async () => {
      fixture.row(flood + 1, 500, 'bill');
      fixture.timer.adopted(0);
      await fixture.clock.advance(10_000);
      const late = fixture.latenesses('bill');
      expect(late).toHaveLength(10);
      expect(Math.max(...late)).toBeLessThanOrEqual(200);
      // The flood still has its share.
      expect(fixture.latenesses('flood').length).toBeGreaterThan(100_000);
    });

    it('fires each late schedule in its turn', async () => {
      // A read in the stored order finds this one last.
      fixture.row(flood + 1, 0, 'bill');
      fixture.timer.adopted(0);
      await fixture.clock.advance(5_000);
      expect(fixture.latenesses('bill')[0]).toBeLessThan(2_000);
      expect(new Set(fixture.firedScheds()).size).toBe(flood + 1);
    });
  });

  describe.each(['first', 'last'])('on a store so slow that reads never pause, in the %s of 64 partitions', (place) => {
    function adoptAll(): void {
      fixture.readMs = 500;
      const others = Array.from({ length: 63 }, (_, i) => i + 1);
      for (const partition of others) fixture.own(partition);
      for (const partition of place === 'first' ? [0, ...others] : [...others, 0]) fixture.timer.adopted(partition);
    }

    it('fires all late schedules', async () => {
      for (let sched = 1; sched <= 3_000; sched++) fixture.row(sched, -5_000);
      adoptAll();
      await fixture.clock.advance(30_000);
      expect(new Set(fixture.firedScheds()).size).toBe(3_000);
    });

    it('fires the others on time', async () => {
      for (let sched = 1; sched <= 40; sched++) fixture.row(sched, 10_000 + sched * 1_000);
      adoptAll();
      await fixture.clock.advance(60_000);
      expect(fixture.fires.map(({ row, at }) => at - (row.nextAt ?? 0))).toEqual(Array.from({ length: 40 }, () => 0));
    });
  });

  it('lets other work run between many decisions', async () => {
    for (let sched = 1; sched <= 500; sched++) fixture.row(sched, sched % 2 === 0 ? -100 : 100);
    fixture.decisionMs = 2;
    let longest = 0;
    const tick = (from: number): void =>
      void fixture.clock.after(1, () => {
        longest = Math.max(longest, fixture.clock.monotonic() - from);
        tick(fixture.clock.monotonic());
      });
    tick(0);
    fixture.timer.adopted(0);
    await fixture.clock.advance(5_000);
    expect(fixture.fires).toHaveLength(500);
    expect(longest).toBeLessThanOrEqual(30);
  });

  it('waits for the time of a late schedule when the clock has been set back', async () => {
    for (let sched = 1; sched <= 3_000; sched++) fixture.row(sched, -100);
    fixture.answer = undefined;
    fixture.timer.adopted(0);
    await fixture.clock.advance(10);
    fixture.clock.step(-5_000);
    fixture.answer = 'moves';
    for (const { row, fired } of [...fixture.fires]) fixture.moved(row, fired);
    await fixture.clock.advance(4_000);
    expect(fixture.fires).toHaveLength(2_000);
    await fixture.clock.advance(1_500);
    expect(new Set(fixture.firedScheds()).size).toBe(3_000);
  });
});
