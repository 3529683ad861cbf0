import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { Trailer, CommitPipeline } from './commit-pipeline.ts';
import type { FollowCommits } from './follow-commits.ts';
import type { GroupQueue, OwnedGroups } from './owned-groups.ts';
import type { Promote } from '../../store/transitions.ts';

/** Maximum number of rows that one commit promotes. */
const promoteAtOnce = 1_000;
/** Maximum sleep, so that a jump of the clock is noticed. */
const maxSleepMs = 1_000;
const retryMs = 500;
/** Maximum time by which the due time of released runs is ahead of the clock. */
const maxAheadMs = 50;

/**
 * Makes waiting rows ready when they are due. Memory holds only the next due time of each partition, the rows stay in
 * the store. One timer serves all partitions and never sleeps longer than a second, so that it notices a jump of the
 * clock. Keys get their turns in the same transition, which also ends each commit of a group with keys.
 */
export class DueTimer {
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #follow: FollowCommits;
  readonly #clock: Clock;
  readonly #roomOf: (group: GroupQueue) => number;
  readonly #promoting = new Set<number>();
  #timer: Timer | undefined;
  /** Time at which the timer fires, in monotonic milliseconds. */
  #firesAt = Number.POSITIVE_INFINITY;
  /** Due time of the runs that keys have released last. */
  #releasedAt = 0;

  /** @param roomOf returns `Promote.room` */
  constructor(
    groups: OwnedGroups,
    pipeline: CommitPipeline,
    follow: FollowCommits,
    clock: Clock,
    roomOf: (group: GroupQueue) => number = () => 0,
  ) {
    this.#roomOf = roomOf;
    this.#groups = groups;
    this.#pipeline = pipeline;
    this.#follow = follow;
    this.#clock = clock;
    pipeline.appendToEachCommit((names) => this.#turnsOf(names));
  }

  /** Registers the due time of a waiting row of the partition. */
  dueAt(partition: number, at: number): void {
    const owned = this.#groups.partitions.get(partition);
    if (owned === undefined) return;
    owned.nextDueAt = Math.min(owned.nextDueAt ?? Number.POSITIVE_INFINITY, at);
    this.arm();
  }

  /** Whether rows of the partition are being promoted, so that their next due time is unknown. */
  promoting(partition: number): boolean {
    return this.#promoting.has(partition);
  }

  adopted(): void {
    this.arm();
  }

  /** Checks all partitions and sleeps until the next row is due. */
  arm(): void {
    let next = Number.POSITIVE_INFINITY;
    for (const { partition, nextDueAt } of this.#groups.partitions.values()) {
      if (nextDueAt !== undefined && !this.#promoting.has(partition)) next = Math.min(next, nextDueAt);
    }
    if (next === Number.POSITIVE_INFINITY) return;
    const delayMs = Math.min(Math.max(next - this.#clock.now(), 0), maxSleepMs);
    const firesAt = this.#clock.monotonic() + delayMs;
    if (this.#timer !== undefined && this.#firesAt <= firesAt) return;
    this.#timer?.cancel();
    this.#firesAt = firesAt;
    this.#timer = this.#clock.after(delayMs, () => this.#fire(), { unref: true });
  }

  #fire(): void {
    this.#timer = undefined;
    this.#firesAt = Number.POSITIVE_INFINITY;
    const now = this.#clock.now();
    for (const { partition, nextDueAt } of this.#groups.partitions.values()) {
      if (nextDueAt !== undefined && nextDueAt <= now && !this.#promoting.has(partition)) this.#promote(partition, now);
    }
    this.arm();
  }

  #promote(partition: number, now: number): void {
    this.#promoting.add(partition);
    const before = this.#groups.partitions.get(partition);
    if (before !== undefined) before.nextDueAt = undefined;
    const { transition, settle } = this.#promotion(partition, now);
    this.#pipeline.add(transition, (...result) => {
      this.#promoting.delete(partition);
      settle(...result);
    });
  }

  /** Returns a promotion for each partition in which one of these groups uses keys. */
  #turnsOf(names: ReadonlySet<string>): Trailer<Promote>[] {
    const rooms = new Map<number, number>();
    for (const name of names) {
      const group = this.#groups.groups.get(name);
      if (group?.keyLimits !== undefined)
        rooms.set(group.partition, rooms.has(group.partition) ? 0 : this.#roomOf(group));
    }
    return Array.from(rooms, ([partition, room]) => this.#promotion(partition, this.#clock.now(), room));
  }

  #promotion(partition: number, now: number, room?: number): Trailer<Promote> {
    // Runs that a later commit releases come later, also within one millisecond.
    const releaseAt = Math.min(Math.max(now, this.#releasedAt + 1), now + maxAheadMs);
    this.#releasedAt = releaseAt;
    const settle: Trailer<Promote>['settle'] = (outcome, error) => {
      if (!this.#groups.partitions.has(partition)) return;
      if (error !== undefined) return this.dueAt(partition, now + retryMs);
      const { nextDueAt } = outcome;
      this.#follow.promoted(partition, outcome);
      if (nextDueAt !== undefined) this.dueAt(partition, nextDueAt);
      else this.arm();
    };
    return { transition: { kind: 'promote', partition, now, limit: promoteAtOnce, releaseAt, room }, settle };
  }
}
