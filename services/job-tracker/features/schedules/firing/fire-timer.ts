import { toLtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import { Semaphore } from '../../../../../shared/semaphore.ts';
import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { isFiring, type UpcomingFire } from './fire-window.ts';
import type { Firing } from './firing.ts';
import { maxLateSchedules, PartitionFires } from './partition-fires.ts';
import { LateQueue } from './late-queue.ts';
import { ReadTurns } from './read-turns.ts';

/** Length of the period whose fires are in memory. The next read follows after half of it. */
const horizonMs = 10_000;
/** Maximum sleep, so that a jump of the clock is noticed. */
const maxSleepMs = 1_000;
const retryMs = 500;
/**
 * Maximum number of upcoming fires in memory, over all partitions. Others stay in the store and are read when they are
 * due.
 */
const maxFiresInMemory = 30_000;
const pageRows = 1_000;
/** Minimum number of fires per partition, even if memory is full. */
const minFiresPerPartition = 100;
/** Maximum number of reads at once, for fires on time and again for late ones. */
const readsAtOnce = 4;
/**
 * Maximum number of runs and passed times that are being committed, for fires on time and again for late ones. More
 * would only wait. A single fire may exceed it.
 */
const maxPendingRuns = 2_000;
/** Time after which fires pause, so that other work can run. Monotonic milliseconds. */
const maxTurnMs = 10;

/**
 * Fires due schedules. Memory holds only the next fires of each partition (partition-fires.ts), read page by page, with
 * one timer for all. Fires on time go first and have room of their own in the pipeline, while groups take turns with
 * late ones. Every committed change of a schedule is reported here in the order of commits, so no fire is lost between
 * a read and a change.
 *
 * A failed fire or read is repeated after 500 ms. If the store refuses a fire because the schedule has changed, the
 * fire is dropped and the schedule is read again.
 */
export class FireTimer {
  readonly #reviewReads = new Semaphore(4);
  readonly #groups: OwnedGroups;
  readonly #store: Pick<QueueStore, 'readSchedules' | 'readSchedule'>;
  readonly #firing: Firing;
  /** Called when a schedule has no next time for now. */
  readonly #rests: (partition: number, row: ScheduleRow) => void;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #turns = new LateQueue<PartitionFires>();
  readonly #owned = new Map<number, PartitionFires>();
  #timer: Timer | undefined;
  /** Time at which the timer fires, in monotonic milliseconds. */
  #firesAt = Number.POSITIVE_INFINITY;
  readonly #inFlight = { onTime: 0, behind: 0 };
  readonly #readsAhead = new ReadTurns<PartitionFires>(readsAtOnce);
  readonly #readsBehind = new ReadTurns<PartitionFires>(readsAtOnce);

  constructor(deps: {
    groups: OwnedGroups;
    store: Pick<QueueStore, 'readSchedules' | 'readSchedule'>;
    firing: Firing;
    rests: (partition: number, row: ScheduleRow) => void;
    clock: Clock;
    log: Logger;
  }) {
    this.#groups = deps.groups;
    this.#store = deps.store;
    this.#firing = deps.firing;
    this.#rests = deps.rests;
    this.#clock = deps.clock;
    this.#log = deps.log;
  }

  /** Reads the fires of a loaded partition. */
  adopted(number: number): void {
    const partition = this.#groups.partitions.get(number);
    if (partition === undefined) return;
    this.#owned.set(number, new PartitionFires(partition, this.#turns));
    this.arm();
  }

  /** Forgets partitions that are not owned any more. */
  dropped(): void {
    for (const [number, owned] of this.#owned) if (!this.#isCurrent(owned)) this.#owned.delete(number);
  }

  /** Takes the new state of a schedule. */
  put(partition: number, row: ScheduleRow): void {
    const owned = this.#owned.get(partition);
    if (owned === undefined) return;
    const now = this.#clock.now();
    owned.put(row, now);
    const tooMany = this.#inMemory() - maxFiresInMemory;
    if (tooMany >= minFiresPerPartition)
      owned.window.shrink(Math.min(tooMany, owned.window.size - minFiresPerPartition));
    if (isFiring(row)) this.#wakeAt(row.nextAt, now);
  }

  /** Removes a schedule that does not fire any more. */
  remove(partition: number, nodeGroup: string, taskId: string): void {
    this.#owned.get(partition)?.remove(nodeGroup, taskId);
  }

  /** Whether memory has the next fire of the schedule, or has left it to the store on purpose. */
  knows(partition: number, row: ScheduleRow): boolean {
    return this.#owned.get(partition)?.knows(row) ?? true;
  }

  /** Reads a schedule again whose state in memory may be wrong. */
  readAgain(partition: number, nodeGroup: string, taskId: string): void {
    const owned = this.#owned.get(partition);
    if (owned === undefined) return;
    this.#store.readSchedule(nodeGroup, taskId).then(
      (row) => {
        if (!this.#isCurrent(owned)) return;
        if (row === undefined) return this.remove(partition, nodeGroup, taskId);
        if (row.state === 'ACTIVE' && row.nextAt === undefined) this.#rests(partition, row);
        this.put(partition, row);
      },
      (error: unknown) => {
        this.#logFailure('read a schedule', error);
        this.#clock.after(retryMs, () => this.#isCurrent(owned) && this.readAgain(partition, nodeGroup, taskId), {
          unref: true,
        });
      },
    );
  }

  /**
   * Fires a changed schedule ahead of its time, which only brings its ledger of periods up to date. If that fails, its
   * next fire does the same.
   */
  review(partition: number, { nodeGroup, taskId }: ScheduleRow): void {
    const owned = this.#owned.get(partition);
    const fire = (row: ScheduleRow | undefined): void => {
      if (!owned || !row || !this.#isOpen(owned) || !isFiring(row) || row.nextAt <= this.#clock.now()) return;
      const rows = this.#firing.fire(owned.partition, row, (next, outcome) => {
        if (outcome?.applied !== true || !this.#isCurrent(owned)) return;
        this.#moved(partition, row, next, true);
        if (rows > 0) this.review(partition, row);
      });
    };
    this.#reviewReads
      .run(() => this.#store.readSchedule(nodeGroup, taskId))
      .then(fire)
      .catch((error: unknown) => this.#logFailure('read a schedule', error));
  }

  /** Starts the reads that are necessary, and sleeps until the first fire. */
  arm(): void {
    if (this.#owned.size === 0) return;
    const now = this.#clock.now();
    let next = Number.POSITIVE_INFINITY;
    for (const owned of this.#owned.values()) {
      if (!this.#isOpen(owned)) continue;
      owned.skipLate(now);
      const first = owned.window.first();
      if (first !== undefined && this.#inFlight.onTime < maxPendingRuns) next = Math.min(next, first.row.nextAt);
    }
    this.#readAhead(now);
    this.#readBehind(now);
    if (this.#turns.length > 0 && this.#inFlight.behind < maxPendingRuns) next = now;
    this.#wakeAt(next, now);
  }

  #wakeAt(time: number, now: number): void {
    const delayMs = Math.min(Math.max(time - now, 0), maxSleepMs);
    const firesAt = this.#clock.monotonic() + delayMs;
    if (this.#timer !== undefined && this.#firesAt <= firesAt) return;
    this.#timer?.cancel();
    this.#firesAt = firesAt;
    this.#timer = this.#clock.after(delayMs, () => this.#fireDue(), { unref: true });
  }

  #fireDue(): void {
    this.#timer = undefined;
    this.#firesAt = Number.POSITIVE_INFINITY;
    const now = this.#clock.now();
    const until = this.#clock.monotonic() + maxTurnMs;
    for (const owned of this.#owned.values()) if (this.#isOpen(owned)) this.#fireOnTime(owned, now, until);
    // At least one late schedule fires in each turn.
    do if (!this.#fireBehind(now)) break;
    while (this.#clock.monotonic() < until);
    this.arm();
  }

  #fireOnTime(owned: PartitionFires, now: number, until: number): void {
    owned.sortOutLate(now);
    for (
      let first = owned.window.first();
      first !== undefined && first.row.nextAt <= now;
      first = owned.window.first()
    ) {
      if (this.#inFlight.onTime >= maxPendingRuns || this.#clock.monotonic() >= until) return;
      owned.window.shift();
      this.#fire(owned, first, 'onTime');
    }
  }

  /** Fires the late schedule whose turn it is. Returns false if there is none or no room for it. */
  #fireBehind(now: number): boolean {
    if (this.#inFlight.behind >= maxPendingRuns) return false;
    const turn = this.#turns.next();
    if (turn === undefined) return false;
    const { of: owned, fire } = turn;
    if (!this.#isCurrent(owned) || !owned.late.isCurrent(fire)) return true;
    if (owned.partition.leaving) owned.leave(fire);
    // The clock may have been set back.
    else if (fire.row.nextAt > now) owned.put(fire.row, now);
    else this.#fire(owned, fire, 'behind');
    return true;
  }

  #fire(owned: PartitionFires, due: UpcomingFire, room: 'onTime' | 'behind'): void {
    const { partition } = owned;
    let rows = 1;
    this.#inFlight[room] += rows;
    const settled = (next: ScheduleRow | undefined, applied: boolean, error: unknown): void => {
      const wasFull = this.#inFlight[room] >= maxPendingRuns;
      this.#inFlight[room] -= rows;
      if (this.#isCurrent(owned) && owned.isCurrent(due)) {
        if (error !== undefined) this.#fireAgain(owned, due);
        else this.#moved(partition.partition, due.row, next, applied);
      }
      if (wasFull) this.arm();
    };
    try {
      rows = Math.max(
        1,
        this.#firing.fire(partition, due.row, (next, outcome, error) =>
          settled(next, outcome?.applied === true, error),
        ),
      );
      this.#inFlight[room] += rows - 1;
    } catch (error) {
      // An unreadable plan must not keep other schedules from firing.
      this.#logFailure(`fire ${due.row.taskId} of ${due.row.nodeGroup}`, error);
      settled(undefined, false, error);
    }
  }

  #moved(partition: number, { nodeGroup, taskId }: ScheduleRow, next: ScheduleRow | undefined, applied: boolean): void {
    if (!applied) this.readAgain(partition, nodeGroup, taskId);
    if (next === undefined) return this.remove(partition, nodeGroup, taskId);
    this.put(partition, next);
    if (next.nextAt === undefined) this.#rests(partition, next);
  }

  #fireAgain(owned: PartitionFires, due: UpcomingFire): void {
    this.#clock.after(
      retryMs,
      () => {
        if (!this.#isCurrent(owned) || !owned.isCurrent(due)) return;
        owned.put(due.row, this.#clock.now());
        this.arm();
      },
      { unref: true },
    );
  }

  #readAhead(now: number): void {
    const wants = (owned: PartitionFires): boolean => {
      const { window } = owned;
      if (window.reading || window.reach >= now + horizonMs / 2 || !this.#isOpen(owned)) return false;
      return window.size < minFiresPerPartition || maxFiresInMemory - this.#inMemory() >= pageRows;
    };
    for (const owned of this.#readsAhead.take(this.#owned.values(), wants)) {
      const { window, partition } = owned;
      const until = now + horizonMs;
      const limit = Math.max(minFiresPerPartition, Math.min(pageRows, maxFiresInMemory - this.#inMemory()));
      const page = this.#store.readSchedules(partition.partition, window.beginRead(until), until, limit);
      this.#read(owned, page, this.#readsAhead, window, (rows) => owned.endRead(rows, limit, this.#clock.now()));
    }
  }

  #readBehind(now: number): void {
    if (this.#turns.length > maxLateSchedules - pageRows) return;
    const wants = (owned: PartitionFires): boolean => owned.late.wantsRead && this.#isOpen(owned);
    for (const owned of this.#readsBehind.take(this.#owned.values(), wants)) {
      const { late, partition } = owned;
      const { after, until } = late.beginRead(now);
      const page = this.#store.readSchedules(partition.partition, after, until, pageRows);
      this.#read(owned, page, this.#readsBehind, late, (rows) =>
        owned.endReadBehind(rows, pageRows, this.#clock.now()),
      );
    }
  }

  #read(
    owned: PartitionFires,
    page: Promise<ScheduleRow[]>,
    reads: ReadTurns<PartitionFires>,
    reader: { failRead(): void },
    came: (rows: ScheduleRow[]) => void,
  ): void {
    page.then(
      (rows) => {
        reads.end();
        if (this.#isCurrent(owned)) came(rows);
        this.arm();
      },
      (error: unknown) => {
        this.#logFailure('read schedules', error);
        this.#clock.after(
          retryMs,
          () => {
            reads.end();
            reader.failRead();
            this.arm();
          },
          { unref: true },
        );
      },
    );
  }

  #inMemory(): number {
    let rows = 0;
    for (const { window } of this.#owned.values()) rows += window.size;
    return rows;
  }

  /** Whether the partition was neither lost nor loaded again. */
  #isCurrent({ partition }: PartitionFires): boolean {
    return this.#groups.partitions.get(partition.partition) === partition;
  }

  #isOpen(owned: PartitionFires): boolean {
    return this.#isCurrent(owned) && !owned.partition.leaving;
  }

  #logFailure(operation: string, error: unknown): void {
    const { reason, message } = toLtsError(error);
    this.#log.warn('store.failed', { operation, reason, ...(reason === 'INTERNAL' ? { error } : { why: message }) });
  }
}
