/**
 * The queues in a PostgreSQL database, for any number of trackers.
 *
 *   owner's calls ──▶ one connection, in order ──SELECT lts.commit(…): one statement, one transaction──▶ schema lts
 *   reads         ──▶ a few connections of their own ──▶
 *   lower lane    ──▶ one connection, small statements ──▶
 *
 * Fencing: a commit locks the ownership rows of its partitions and compares their epochs before it changes anything. A
 * take-over raises the epochs under the same locks, so it either waits for an earlier commit or makes a later one fail.
 * It ends the session of a commit that blocks it for 500 ms. No lock outlives a statement, whatever the client does.
 *
 * Failures: an error of the server ends the statement, and nothing of it is stored. After a lost connection or a passed
 * deadline the outcome is unknown. functions/commit/commit.sql describes the part that runs in the server.
 */
import type { Revocation } from '../../../../shared/access/tokens/revocations.js';
import { LtsError } from '../../../../shared/errors/lts-error.js';
import { type Clock, systemClock } from '../../../../shared/time/clock.js';
import type { AuditFilter, AuditRow, AuditStore } from '../audit-store.js';
import {
  type CommitBatch,
  CommitFailed,
  type ExecutingRow,
  type FeedbackRow,
  type FeedbackSettlement,
  type GroupCounts,
  type GuardedRun,
  type HeldEpoch,
  type LoadedPartition,
  type LogRow,
  type Outcome,
  type OwnerIdentity,
  type QueueStore,
  type ReadyChoice,
  type ReadyDemands,
  type ReadyKey,
  type ReadyRow,
  type PastDefinition,
  type PastSchedule,
  type ScheduleKey,
  type ScheduleRow,
  type StoredOwner,
  type StoreHealth,
  type StoreIdentity,
} from '../queue-store.js';
import type { DurabilitySetting } from '../durability-settings.js';
import type { StatisticsStore } from '../statistics-store.js';
import type {
  AttemptRow,
  IdPage,
  IdRange,
  InstanceFilter,
  InstanceRow,
  InstanceTarget,
  KnownState,
  LivePage,
} from '../status-store.js';
import type { UserStore } from '../user-store.js';
import { PostgresUsers } from './users.js';
import { appendAudit, forgetAudit, listAudit, listRevocations, revoke } from './audit.js';
import { Clashes, commit } from './commit/commit.js';
import type { Connection } from './connections/connection.js';
import { FeedbackReads } from './reads/feedback-reads.js';
import { ServerHealth } from './connections/health.js';
import { InstanceReads } from './reads/instance-reads.js';
import { Lanes } from './connections/lanes.js';
import type { FunctionTexts } from './function-texts.js';
import type { Migration } from './migrate.js';
import { BlockNotes } from './search/index-blocks.js';
import { appendLogs, resendFeedback, settleFeedback } from './background-writes.js';
import { onConnection, openStore } from './open.js';
import { type CallKind, OrderedCalls, type RunStatement } from './connections/ordered-calls.js';
import { load, nextDue, readExecuting, readReady, recount, seekReady } from './reads/owner-reads.js';
import { fenced, owners, release, take } from './ownership.js';
import { Cutting } from './retention/cutting.js';
import { Purge } from './retention/purge.js';
import { QueueReads } from './reads/queue-reads.js';
import { IndexRebuilds } from './retention/rebuild-indexes.js';
import { Shrinking, sizeOf } from './retention/shrink.js';
import { dayMs, type Keeps } from './retention/time-partitions.js';
import { PostgresStatistics } from './statistics.js';
import {
  findPastSchedule,
  findSchedule,
  listDefinitions,
  listNextSchedules,
  listSchedules,
  readUnguardedRuns,
  readSchedule,
  readSchedules,
} from './reads/schedule-reads.js';

/** Options of the store. */
export interface PostgresStoreOptions {
  /** Address of the server, postgres://user:password@host:port/database?sslmode=…. */
  url: string;
  cluster: string;
  partitions: number;
  /** Whether a pooler in transaction mode stands in between. Default: false. */
  pooled?: boolean;
  /** Refuses a server that confirms commits before a stand-by has them. Default: false. */
  requireSyncReplica?: boolean;
  /** Settings of durability that may be off. Default: none. */
  acceptOff?: readonly DurabilitySetting[];
  /** Shown in application_name. Default: the process id. */
  who?: string;
  clock?: Clock;
  /** Every call is answered, or given up, within this time. Default 30 s. */
  answerWithinMs?: number;
  /** Retention of ended runs, which determines the length of the stretches. Default: 7 days. */
  keeps?: Keeps;
  /** For tests: the migrations of another release. */
  migrations?: readonly Migration[];
  functions?: FunctionTexts;
  /** For tests: unused space from which an index is rebuilt. */
  spareIndexBytes?: number;
}

/** Options without a default here. */
type OfAnother = 'migrations' | 'functions' | 'spareIndexBytes';

/** Maximum time of a purge. Dropping a stretch first reads all of it. */
const purgeWithinMs = 600_000;

/** The queues in a PostgreSQL database. */
export function createPostgresStore(options: PostgresStoreOptions): QueueStore {
  return new PostgresStore(options);
}

class PostgresStore implements QueueStore {
  readonly #options: Required<Omit<PostgresStoreOptions, OfAnother>> & Pick<PostgresStoreOptions, OfAnother>;
  readonly #lanes: Lanes;
  readonly #ordered: OrderedCalls;
  readonly #health: ServerHealth;
  readonly #instances: InstanceReads;
  readonly #feedback: FeedbackReads;
  readonly #queues: QueueReads;
  readonly #purge: Purge;
  readonly #notes: BlockNotes;
  readonly #shrinking: Shrinking;
  readonly #indexes: IndexRebuilds;
  readonly #clashes = new Clashes();
  readonly statistics: StatisticsStore;
  #isOpen = false;
  #closed = false;

  readonly users: UserStore = new PostgresUsers((text, values) => this.#low(text, values));

  constructor(options: PostgresStoreOptions) {
    this.#options = {
      pooled: false,
      requireSyncReplica: false,
      acceptOff: [],
      who: String(process.pid),
      clock: systemClock,
      answerWithinMs: 30_000,
      keeps: { retentionMs: 7 * dayMs },
      ...options,
    };
    const { clock, answerWithinMs, requireSyncReplica, acceptOff } = this.#options;
    this.#lanes = new Lanes(this.#options);
    this.#ordered = new OrderedCalls(this.#lanes.commits, clock, answerWithinMs);
    this.#health = new ServerHealth(this.#lanes, clock, requireSyncReplica, undefined, acceptOff);
    this.#instances = new InstanceReads(this.#read);
    this.#feedback = new FeedbackReads(this.#read);
    this.#queues = new QueueReads(this.#read);
    this.#notes = new BlockNotes(this.#low);
    this.statistics = new PostgresStatistics(this.#read, this.#low);
    const forgetting = {
      low: this.#low,
      onConnection: <T>(work: (connection: Connection) => Promise<T>): Promise<T> =>
        onConnection({ ...this.#options, what: 'purge' }, clock, work, purgeWithinMs),
      clock,
      cutting: new Cutting(this.#low, clock, this.#options.keeps),
    };
    this.#purge = new Purge(forgetting);
    this.#shrinking = new Shrinking(forgetting);
    this.#indexes = new IndexRebuilds(this.#low, forgetting.onConnection, options.spareIndexBytes);
  }

  async open(): Promise<StoreIdentity> {
    const { clock, ...options } = this.#options;
    const { identity } = await onConnection({ ...options, what: 'open' }, clock, (connection, server) =>
      openStore(connection, server, options),
    );
    this.#isOpen = true;
    return identity;
  }

  take(partitions: readonly number[], owner: OwnerIdentity, now: number): Promise<HeldEpoch[]> {
    return this.#run('alone', (query) => take(query, partitions, owner, now));
  }

  release(held: readonly HeldEpoch[]): Promise<void> {
    return this.#run('alone', (query) => release(query, held));
  }

  owners(): Promise<StoredOwner[]> {
    return owners(this.#read);
  }

  fenced(held: readonly HeldEpoch[]): Promise<number[]> {
    return fenced(this.#read, held);
  }

  /** Runs beside the commits, because nothing of the partition is committed until it is loaded. */
  load(partitions: readonly number[]): Promise<LoadedPartition[]> {
    return load(this.#read, partitions);
  }

  readExecuting(partition: number, afterSeq: number, limit: number): Promise<ExecutingRow[]> {
    return this.#run('read', (query) => readExecuting(query, [partition], afterSeq, limit));
  }

  recount(nodeGroup: string, most: number): Promise<GroupCounts> {
    return this.#run('read', (query) => recount(query, nodeGroup, most));
  }

  nextDue(partition: number): Promise<number | undefined> {
    return this.#run('read', (query) => nextDue(query, partition));
  }

  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): Promise<ReadyRow[]> {
    return this.#run('read', (query) => readReady(query, nodeGroup, after, limit, only));
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): Promise<ReadyKey | undefined> {
    return this.#run('read', (query) => seekReady(query, nodeGroup, after, types));
  }

  readDemands(nodeGroup: string, after: ReadyKey | undefined, rows: number): Promise<ReadyDemands> {
    return this.#queues.demands(nodeGroup, after, rows);
  }

  commit(batch: CommitBatch): Promise<Outcome[]> {
    if (!this.#isOpen) return Promise.reject(new CommitFailed('STORE_FAILED', this.#notOpen().message, true));
    return this.#run('commit', (query) => commit(query, batch, this.#clashes));
  }

  appendLogs(nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
    return appendLogs(this.#low, nodeGroup, lines);
  }

  readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]> {
    return this.#feedback.due(submitNodeGroup, partitions, afterSeq, now, limit);
  }

  settleFeedback(settled: FeedbackSettlement): Promise<void> {
    return settleFeedback(this.#low, settled);
  }

  resendFeedback(ids: readonly string[], submitNodeGroup: string, now: number): Promise<number> {
    return resendFeedback(this.#low, ids, submitNodeGroup, now);
  }

  purge(before: number, limit: number): Promise<number> {
    return this.#purge.run(before, limit);
  }

  compact(): Promise<void> {
    return this.#indexes.run();
  }

  noteArrivals(): Promise<void> {
    return this.#notes.note();
  }

  shrink(maxBytes: number, until: number, limit: number): Promise<number> {
    return this.#shrinking.run(maxBytes, until, limit);
  }

  appendAudit(rows: readonly Omit<AuditRow, 'seq'>[]): Promise<void> {
    return appendAudit(this.#low, rows);
  }

  listAudit(filter: AuditFilter): ReturnType<AuditStore['listAudit']> {
    return listAudit(this.#read, filter);
  }

  forgetAudit(before: number, keep: number): Promise<number> {
    return forgetAudit(this.#low, before, keep);
  }

  revoke(revocation: Revocation): Promise<void> {
    return revoke(this.#low, revocation);
  }

  listRevocations(): Promise<Revocation[]> {
    return listRevocations(this.#read);
  }

  findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    return this.#instances.find(target);
  }

  listInstances(filter: InstanceFilter): Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }> {
    return this.#instances.list(filter);
  }

  listByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): Promise<IdPage> {
    return this.#instances.byIds(filter, range);
  }

  findStates(ids: readonly string[]): Promise<KnownState[]> {
    return this.#instances.states(ids);
  }

  findJobs(ids: readonly string[]): Promise<Buffer[]> {
    return this.#instances.jobs(ids);
  }

  listLive(nodeGroup: string, afterKey: string, limit: number): Promise<LivePage> {
    return this.#instances.live(nodeGroup, afterKey, limit);
  }

  oldestArrival(): Promise<number | undefined> {
    return this.#instances.oldestArrival();
  }

  size(): Promise<number> {
    return sizeOf(this.#read);
  }

  listAttempts(id: string): Promise<AttemptRow[]> {
    return this.#instances.attempts(id);
  }

  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine?: number,
  ): Promise<{ rows: LogRow[]; nextAfter: number | undefined }> {
    return this.#queues.logs(id, attempt, afterLine, limit, lastLine);
  }

  lastLogLine(id: string, attempt: number, skipped: number, lastLine?: number): Promise<number> {
    return this.#queues.lastLog(id, attempt, skipped, lastLine);
  }

  listFeedback(submitNodeGroup: string, deadOnly: boolean, limit: number): Promise<FeedbackRow[]> {
    return this.#feedback.list(submitNodeGroup, deadOnly, limit);
  }

  countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]> {
    return this.#feedback.counts();
  }

  countBefore(nodeGroup: string, key: ReadyKey, most: number): Promise<number> {
    return this.#queues.countBefore(nodeGroup, key, most);
  }

  readSchedules(
    partition: number,
    after: ScheduleKey | undefined,
    until: number,
    limit: number,
  ): Promise<ScheduleRow[]> {
    return this.#run('readAhead', (query) => readSchedules(query, partition, after, until, limit));
  }

  readSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return this.#run('read', (query) => readSchedule(query, nodeGroup, taskId));
  }

  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): Promise<GuardedRun[]> {
    return this.#run('read', (query) => readUnguardedRuns(query, nodeGroup, taskId, limit));
  }

  listSchedules(filter: Parameters<QueueStore['listSchedules']>[0]): Promise<ScheduleRow[]> {
    return listSchedules(this.#read, filter);
  }

  listNextSchedules(...which: Parameters<QueueStore['listNextSchedules']>): Promise<ScheduleRow[]> {
    return listNextSchedules(this.#read, ...which);
  }

  listDefinitions(nodeGroup: string, taskId: string): Promise<PastDefinition[]> {
    return listDefinitions(this.#read, nodeGroup, taskId);
  }

  findSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return findSchedule(this.#read, nodeGroup, taskId);
  }

  findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined> {
    return findPastSchedule(this.#read, nodeGroup, taskId);
  }

  async health(): Promise<StoreHealth> {
    if (this.#closed) return { state: 'CLOSED', message: '', freeBytes: undefined, clockOffsetMs: 0, warnings: [] };
    return this.#health.read();
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#isOpen = false;
    this.#indexes.close();
    await this.#lanes.close();
  }

  /** Behind a pooler each call runs alone, because the pooler may send the next one to another session. */
  #run<T>(kind: CallKind, work: (query: RunStatement) => Promise<T>): Promise<T> {
    if (!this.#isOpen) return Promise.reject(this.#notOpen());
    return this.#ordered.run(this.#options.pooled ? 'alone' : kind, work);
  }

  readonly #read: RunStatement = (text, values) =>
    this.#isOpen ? this.#lanes.read(text, values) : Promise.reject(this.#notOpen());
  readonly #low: RunStatement = (text, values) =>
    this.#isOpen ? this.#lanes.low.query(text, values) : Promise.reject(this.#notOpen());

  #notOpen(): LtsError {
    return new LtsError('STORE_FAILED', `store ${this.#lanes.server} is not open`);
  }
}
