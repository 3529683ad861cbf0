import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { Trailer, CommitPipeline } from './commit-pipeline.ts';
import type { FollowCommits, TurnReservation } from './follow-commits.ts';
import type { GroupQueue, OwnedGroups } from './owned-groups.ts';
import { policyText } from '../../store/common/policy-text.ts';
import type { Promote, TurnSlot } from '../../store/transitions.ts';

/** Maximum number of rows that one commit promotes. */
const promoteAtOnce = 1_000;
/** Maximum sleep, so that a jump of the clock is noticed. */
const maxSleepMs = 1_000;
const retryMs = 500;
/** Maximum time by which the due time of released runs is ahead of the clock. */
const maxAheadMs = 50;

/** Source of the free slots that the turns of a group's keys may use. */
interface TurnSupply {
  /** Returns `Promote.room`. */
  roomOf(group: GroupQueue): number;
  slotsOf(group: GroupQueue): TurnReservation[];
}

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
  readonly #supply: TurnSupply;
  readonly #promoting = new Set<number>();
  #timer: Timer | undefined;
  /** Time at which the timer fires, in monotonic milliseconds. */
  #firesAt = Number.POSITIVE_INFINITY;
  /** Due time of the runs that keys have released last. */
  #releasedAt = 0;

  constructor(
    groups: OwnedGroups,
    pipeline: CommitPipeline,
    follow: FollowCommits,
    clock: Clock,
    supply: TurnSupply = { roomOf: () => 0, slotsOf: () => [] },
  ) {
    this.#supply = supply;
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
    const turns = new Map<number, { room: number; slots: TurnReservation[] }>();
    for (const name of names) {
      const group = this.#groups.groups.get(name);
      if (group?.keyLimits === undefined) continue;
      const other = turns.get(group.partition);
      const room = other === undefined ? this.#supply.roomOf(group) : 0;
      turns.set(group.partition, { room, slots: [...(other?.slots ?? []), ...this.#supply.slotsOf(group)] });
    }
    return Array.from(turns, ([partition, { room, slots }]) =>
      this.#promotion(partition, this.#clock.now(), room, slots),
    );
  }

  #promotion(partition: number, now: number, room?: number, kept: TurnReservation[] = []): Trailer<Promote> {
    // Runs that a later commit releases come later, also within one millisecond.
    const releaseAt = Math.min(Math.max(now, this.#releasedAt + 1), now + maxAheadMs);
    this.#releasedAt = releaseAt;
    const settle: Trailer<Promote>['settle'] = (outcome, error) => {
      const seqsByFence = new Map(outcome?.started?.map(({ fence, seq }) => [fence, seq]));
      const started = new Map<number, TurnReservation['reservation']>();
      for (const { reservation } of kept) {
        const seq = seqsByFence.get(reservation.start.fence);
        reservation.release(seq !== undefined);
        if (seq !== undefined) started.set(seq, reservation);
      }
      if (!this.#groups.partitions.has(partition)) return;
      const turn = { at: now, started, groups: kept.map(({ group }) => group) };
      this.#follow.promoted(partition, outcome ?? { ready: [] }, turn);
      const nextDueAt = error === undefined ? outcome.nextDueAt : now + retryMs;
      if (nextDueAt !== undefined) this.dueAt(partition, nextDueAt);
      else this.arm();
    };
    const slots = kept.length === 0 ? undefined : kept.map(slotOf);
    return { transition: { kind: 'promote', partition, now, limit: promoteAtOnce, releaseAt, room, slots }, settle };
  }
}

function slotOf({ group, type, reservation: { start, policy } }: TurnReservation): TurnSlot {
  return { nodeGroup: group.name, type, policy: policyText(policy), worker: start.worker, fence: start.fence };
}
