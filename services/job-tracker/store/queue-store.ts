import type { AuditStore } from './audit-store.ts';
import type { CatalogStore } from './catalog/catalog-store.ts';
import type {
  ExecutingRow,
  GroupCounts,
  LoadedGroup,
  ReadyChoice,
  ReadyDemands,
  ReadyKey,
  ReadyRow,
} from './queue-rows.ts';
import type { FeedbackRow, FeedbackSettlement, LogRow } from './log-and-feedback-rows.ts';
import type { Continuity } from './rewinds.ts';
import type { LoadedSchedules, PastPeriodsChange, ScheduleReads } from './schedule-store.ts';
import type { StatisticsStore } from './statistics-store.ts';
import type { Dismissal, StatusStore } from './status-store.ts';
import type { StoreHealth } from './store-health.ts';
import type { Transition, Outcome } from './transitions.ts';
import type { UserStore } from './user-store.ts';

/**
 * The port to the durable queues. One conformance suite runs on every adapter.
 *
 * A transition is one change of state, such as an admit, a start or a finish (transitions.ts). An epoch numbers the
 * owners of a partition.
 *
 * Ownership: only `commit` changes rows of a partition, under the epoch that `take` returned. Every commit checks the
 * epochs of its partitions in its own transaction, and a raised epoch fences it (STALE_EPOCH). `take` orders itself
 * after every earlier commit or makes it fail, so after `take` nothing of an older epoch is committed.
 *
 * Order: `commit`, `readReady`, `readExecuting`, `recount` and `nextDue` take effect, and their promises settle, in the
 * order of the calls. Callers need not await one call before the next.
 *
 * A commit ends in one of four ways:
 * - It resolves, and all transitions were applied in one transaction.
 * - It resolves with some outcomes `refused`, whose data cannot be stored. The other transitions are stored, perhaps in
 *   several transactions, and perhaps after commits that were called later.
 * - It rejects with a CommitFailed that has `rolledBack`: nothing is stored.
 * - It rejects without `rolledBack`: any of it may be stored, so the owner takes and loads its partitions again.
 */
export interface QueueStore extends ScheduleReads {
  readonly status: StatusStore;
  readonly audit: AuditStore;
  readonly users: UserStore;
  readonly catalog: CatalogStore;
  readonly statistics: StatisticsStore;
  /** Undefined if the store cannot go back in time while it is open. */
  readonly continuity?: Continuity;
  /**
   * Opens the store, or creates it. Rejects with STORE_LOCKED, STORE_FOREIGN, STORE_NEWER, STORE_DAMAGED, STORE_UNSAFE,
   * CONFIG_INVALID or STORE_FAILED.
   */
  open(): Promise<StoreIdentity>;
  /**
   * Raises the epoch of each partition for this owner. `now` is the store's clock, like all times of transitions. If
   * the last take was at a later time, the clock was set back since, and the same step corrects everything that was
   * postponed: retries keep their delay, due instances stay due, and schedules search for their next time again.
   * Rejects with STORE_LOCKED after its own deadline; the message names the pid of the holder.
   */
  take(partitions: readonly number[], owner: OwnerIdentity, now: number): Promise<HeldEpoch[]>;
  /** Releases partitions in a planned hand-over. A partition with a higher epoch stays as it is. */
  release(held: readonly HeldEpoch[]): Promise<void>;
  /** Raises all lower epochs to this one, which fences their owners. */
  raiseEpochs(epoch: number): Promise<void>;
  /** Returns the present owner of each partition. */
  owners(): Promise<StoredOwner[]>;
  /** Returns the partitions whose epoch is outdated. */
  fenced(held: readonly HeldEpoch[]): Promise<number[]>;
  /** Returns everything that the owner of these partitions keeps in memory, in the given order. */
  load(partitions: readonly number[]): Promise<LoadedPartition[]>;
  /** Reads attempts on workers after a sequence number, in the order of arrival. */
  readExecuting(partition: number, afterSeq: number, limit: number): Promise<ExecutingRow[]>;
  /** Counts the rows of a group, up to about `max` of each kind. */
  recount(nodeGroup: string, max: number): Promise<GroupCounts>;
  /** Returns when the next waiting row or key of the partition is due, or undefined if none waits for a time. */
  nextDue(partition: number): Promise<number | undefined>;
  /**
   * Reads the next ready rows of a group after a key, in their order (priority, due time, arrival). `only` limits them
   * to some demands.
   */
  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): Promise<ReadyRow[]>;
  /**
   * Returns the key of the first ready row after a key that has one of these types, without reading the rows in
   * between.
   */
  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): Promise<ReadyKey | undefined>;
  /**
   * Reads which demands the next ready rows of a group have, for a number of rows after a key. This read may be long,
   * so it runs beside the commits. It sees everything that was committed before the call, and perhaps more.
   */
  readDemands(nodeGroup: string, after: ReadyKey | undefined, rows: number): Promise<ReadyDemands>;
  /**
   * Applies the transitions in order, and returns one outcome each; see the four endings above. At most 1,000 rows and 4 MiB.
   */
  commit(batch: CommitBatch): Promise<Outcome[]>;
  /** Appends log lines in small steps between the commits, in the order of the calls. Drops lines of instances of other groups. */
  appendLogs(nodeGroup: string, lines: readonly LogRow[]): Promise<void>;
  /**
   * Reads the owed results of a JobClient group that are due, for jobs of these partitions, oldest first, after a
   * sequence number. Large results are whole, and the list ends with the one that brings it to `pageBytes`.
   */
  readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]>;
  /** Removes delivered results and records failed deliveries, in the background. */
  settleFeedback(settled: FeedbackSettlement): Promise<void>;
  /** Delivers dead results again, either these ids or all of a group. Returns their number. */
  resendFeedback(ids: readonly string[], submitNodeGroup: string, now: number): Promise<number>;
  /** Stores a text about the last runs of a live schedule, in the background. It stays when the schedule is replaced. */
  keepLastRuns(sched: number, text: string): Promise<void>;
  /** Changes the periods of an ended schedule durably, in the background. Returns whether it took effect. */
  changePastPeriods(change: PastPeriodsChange): Promise<boolean>;
  /**
   * Deletes old instances with all that belongs to them, in the background: those that were created, by the time in
   * their ids, and ended before `before`. Deletes up to `limit` of them, the oldest first, or more where whole days go
   * at once. Returns their number.
   *
   * @param waitMs how much longer instances may stay, so that they are deleted with those that came with them
   * @param retentionMs the age of `before`. Runs whose group keeps them longer stay by the difference, with their parts
   */
  purge(before: number, limit: number, waitMs?: number, retentionMs?: number): Promise<number>;
  /**
   * Allows the next commits to delete what `purge` would delete with these times, where that costs less. They need not do
   * so: a later `purge` deletes what is left.
   */
  expire?(before: number, waitMs?: number, retentionMs?: number): Promise<void>;
  /**
   * Erases the content of these ended instances and ignored duplicates, in their order and in the background: see
   * common/erased-columns.ts. Deletes their log lines and owed results, and drops the texts that arrive for them later.
   */
  erase(ids: readonly string[]): Promise<void>;
  /** Stores a dismissal with those of these ended runs that have none yet, in the background. Undefined removes theirs. */
  dismiss(ids: readonly string[], dismissal: Dismissal | undefined): Promise<void>;
  /** Deletes the versions of some schedules that were deleted before this time and are purged. Returns their number. */
  forgetDeletedSchedules(before: number): Promise<number>;
  /** Frees space in the queues that the store does not reuse by itself. This can take minutes, but delays no other call. */
  compact?(): Promise<void>;
  /** Adds the newest arrivals to the search index, in the background. Call this about every second. */
  indexArrivals(): Promise<void>;
  /**
   * Deletes the oldest ended instances with all that belongs to them while the store is larger than `maxBytes`, in the
   * background. Instances stay if they owe a result, dead or not, or if their id was made at `until` or later. Before
   * each delete the store records up to when ids are forgotten. From then on no commit accepts an older id that is not
   * stored. Deletes about `limit` instances, or more where whole parts go at once, and returns their number. 0 means
   * that the store is small enough, that nothing may be deleted, or that the store was busy.
   */
  shrink(maxBytes: number, until: number, limit: number): Promise<number>;
  /** Returns the health of the store. */
  health(): Promise<StoreHealth>;
  /** Waits for running calls, then closes the store. A server that does not answer gets a few seconds. */
  close(): Promise<void>;
}

/** Identity of the store. */
export interface StoreIdentity {
  /** Random id, created with the store. */
  storeId: string;
  cluster: string;
  /** Number of partitions, fixed when the store is created. */
  partitions: number;
}

/** Identity of a tracker that takes partitions. */
export interface OwnerIdentity {
  nodeId: string;
  incarnation: string;
  pid: number;
}

/** An owned partition with its epoch. */
export interface HeldEpoch {
  partition: number;
  epoch: number;
}

/** The owner of a partition by the store. */
export interface StoredOwner extends HeldEpoch {
  /** Node id of the owner. Empty, like the incarnation, if the partition was released or never taken. */
  nodeId: string;
  incarnation: string;
}

/** A partition as its new owner loads it. */
export interface LoadedPartition {
  groups: LoadedGroup[];
  executing: ExecutingRow[];
  /** Due time of the next waiting row or key. Undefined if none waits for a time. */
  nextDueAt: number | undefined;
  schedules: LoadedSchedules;
}

/** Transitions of one or more owned partitions. */
export interface CommitBatch {
  /** Epochs of all partitions that the transitions touch. */
  epochs: HeldEpoch[];
  transitions: Transition[];
}
