/**
 * The queues in a PostgreSQL database, for any number of trackers.
 *
 *   owner's calls ──▶ one connection, in order ──SELECT own.commit(…): one statement, one transaction──▶ schema lts
 *   reads         ──▶ a few connections of their own ──▶
 *   background    ──▶ one connection, small statements ──▶
 *
 * Fencing: a commit locks the ownership rows of its partitions and compares their epochs before it changes anything. A
 * takeover raises the epochs under the same locks, so it either waits for an earlier commit or makes a later one fail.
 * It ends the session of a commit that blocks it for 500 ms. No lock outlives a statement, whatever the client does.
 *
 * Failures: an error of the server ends the statement, and nothing of it is stored. After a lost connection or a passed
 * deadline the outcome is unknown. functions/commit/commit.sql describes the part that runs in the server.
 */
import type { RegistryKind } from '../../../../shared/registry/registry.ts';
import { journalReads } from './reads/journal-reads.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { type Clock, systemClock } from '../../../../shared/time/clock.ts';
import type { AuditStore } from '../audit-store.ts';
import { CommitFailed } from '../commit-failed.ts';
import { bindAll, methodsOf } from '../common/facets.ts';
import type { ExecutingRow, GroupCounts, ReadyChoice, ReadyKey, ReadyRow } from '../queue-rows.ts';
import type {
  CommitBatch,
  HeldEpoch,
  LoadedPartition,
  OwnerIdentity,
  QueueStore,
  StoredOwner,
  StoreIdentity,
} from '../queue-store.ts';
import type { Continuity } from '../rewinds.ts';
import type { GuardedRun, ScheduleKey, ScheduleRow } from '../schedule-store.ts';
import type { StoreHealth } from '../store-health.ts';
import type { Outcome } from '../transitions.ts';
import type { DurabilitySetting } from '../durability-settings.ts';
import type { StatisticsStore } from '../statistics-store.ts';
import type { StatusStore } from '../status-store.ts';
import type { UserStore } from '../user-store.ts';
import { PostgresCatalog } from './catalog.ts';
import { PostgresUsers } from './users.ts';
import { appendAudit, forgetAudit, listAudit, listRevocations, revoke } from './audit.ts';
import { Clashes, commit, commitText } from './commit/commit.ts';
import { type Connection, serverName } from './connections/connection.ts';
import { keepTimelines, timelinesOf } from './connections/timelines.ts';
import { FeedbackReads } from './reads/feedback-reads.ts';
import { ServerHealth } from './connections/health.ts';
import { InstanceReads } from './reads/instance-reads.ts';
import { findKeys, listKeyHolds, listKeys, listLargestKeys } from './reads/key-reads.ts';
import { Lanes } from './connections/lanes.ts';
import type { FunctionSet } from './function-sets.ts';
import type { Migration } from './migrate.ts';
import { BlockIndexer } from './search/index-blocks.ts';
import { appendLogs, keepLastRuns, resendFeedback, settleFeedback } from './background-writes.ts';
import { changePastPeriods, findPastPeriods, listPastPeriods } from './past-periods.ts';
import { findLiveTasks } from './reads/live-tasks.ts';
import { findRequests } from './requests.ts';
import { onConnection, openStore } from './open.ts';
import { type CallKind, OrderedCalls, type RunStatement } from './connections/ordered-calls.ts';
import { load, nextDue, readExecuting, readReady, recount, seekReady } from './reads/owner-reads.ts';
import { fenced, owners, release, take } from './ownership.ts';
import { PartitionMaker } from './retention/partition-maker.ts';
import { ProcessLease, type ProcessLeaseOptions } from './process-lease.ts';
import { Purge } from './retention/purge.ts';
import { QueueReads } from './reads/queue-reads.ts';
import { IndexRebuilds } from './retention/rebuild-indexes.ts';
import { Shrinking, sizeOf } from './retention/shrink.ts';
import { dayMs, type RetentionLimits } from './retention/time-partitions.ts';
import { PostgresStatistics } from './statistics.ts';
import { WriteMarks } from './write-marks.ts';
import {
  findPastSchedule,
  findSchedule,
  findLastRuns,
  listDefinitions,
  listNextSchedules,
  listSchedules,
  readUnguardedRuns,
  readSchedule,
  readSchedules,
} from './reads/schedule-reads.ts';
import { findDeletions, forgetDeletedSchedules, listDeletedSchedules } from './deleted-schedules.ts';
import { countBackoffs, dismiss } from './failures.ts';
import { erase, findOwed, listDuplicates } from './retention/erase.ts';
import { withStoredTaskIds } from '../stored-task-ids.ts';

export interface PostgresStoreOptions {
  /** Address of the server, postgres://user:password@host:port/database?sslmode=…. */
  url: string;
  cluster: string;
  partitions: number;
  /** Whether a pooler in transaction mode stands in between. Default: false. */
  pooled?: boolean;
  /** Refuses a server that confirms commits before a standby has them. Default: false. */
  requireSyncReplica?: boolean;
  /** Settings of durability that may be off. Default: none. */
  acceptOff?: readonly DurabilitySetting[];
  /** Whether it runs no DDL. Default: false. */
  isSchemaFixed?: boolean;
  /** Name in application_name. Default: the process id. */
  who?: string;
  clock?: Clock;
  /** Timeout of every call. Default 30 s. */
  answerTimeoutMs?: number;
  /** Retention of ended runs, which determines the length of the time partitions. Default: 7 days. */
  keeps?: RetentionLimits;
  /** The registry of the tracker. Default: any is accepted, and none is named. */
  registry?: RegistryKind;
  /** Opens the store only while no other process with this option has it. Default: no lock. */
  lock?: ProcessLeaseOptions | undefined;
  /** Migrations of another release, for tests. */
  migrations?: readonly Migration[];
  functions?: FunctionSet;
  /** Unused space from which an index is rebuilt, for tests. */
  spareIndexBytes?: number;
}

/** Options without a default here. */
type OptionsWithoutDefault = 'registry' | 'lock' | 'migrations' | 'functions' | 'spareIndexBytes';

/** Maximum time of a purge. Dropping a time partition first reads all of it. */
const purgeTimeoutMs = 600_000;

/** The queues in a PostgreSQL database. `dataDir` keeps the promotions that this process sees. */
export function createPostgresStore({ dataDir, ...options }: PostgresStoreOptions & { dataDir?: string }): QueueStore {
  if (dataDir !== undefined) keepTimelines(serverName(options.url), dataDir);
  return withStoredTaskIds(new PostgresStore(options));
}

class PostgresStore implements QueueStore {
  readonly #options: Required<Omit<PostgresStoreOptions, OptionsWithoutDefault>> &
    Pick<PostgresStoreOptions, OptionsWithoutDefault>;
  readonly #lock: ProcessLease | undefined;
  readonly #lanes: Lanes;
  readonly #ordered: OrderedCalls;
  readonly #health: ServerHealth;
  readonly #purge: Purge;
  readonly #shrinking: Shrinking;
  readonly #indexes: IndexRebuilds;
  readonly #clashes = new Clashes();
  readonly #marks = new WriteMarks();
  #isOpen = false;
  #closed = false;

  readonly #read: RunStatement = (text, values) =>
    this.#isOpen ? this.#lanes.read(text, values) : Promise.reject(this.#notOpen());
  readonly #background: RunStatement = (text, values) =>
    this.#isOpen ? this.#lanes.background.query(text, values) : Promise.reject(this.#notOpen());

  readonly #feedback = methodsOf(new FeedbackReads(this.#read));
  readonly #queues = methodsOf(new QueueReads(this.#read));
  readonly #searchIndex = new BlockIndexer(this.#background);

  readonly status: StatusStore = {
    ...methodsOf(new InstanceReads(this.#read)),
    ...this.#feedback,
    ...this.#queues,
    ...journalReads(this.#read),
    ...bindAll(this.#read, {
      listSchedules,
      listNextSchedules,
      listDeletedSchedules,
      findDeletions,
      listDefinitions,
      findLastRuns,
      findPastPeriods,
      listPastPeriods,
      findRequests,
      findLiveTasks,
      findOwed,
      listDuplicates,
      findSchedule,
      findPastSchedule,
      listKeys,
      listLargestKeys,
      findKeys,
      listKeyHolds,
      countBackoffs,
    }),
    size: () => sizeOf(this.#read),
  };
  readonly audit: AuditStore = {
    ...bindAll(this.#background, { appendAudit, forgetAudit, revoke }),
    ...bindAll(this.#read, { listAudit, listRevocations }),
  };
  readonly statistics: StatisticsStore = new PostgresStatistics(this.#read, this.#background);
  readonly users: UserStore = new PostgresUsers(this.#background);
  readonly catalog = new PostgresCatalog(this.#read, this.#background);
  readonly continuity: Continuity;

  readonly readDemands = this.#queues.readDemands;
  readonly readFeedback = this.#feedback.readFeedback;
  readonly appendLogs = appendLogs.bind(undefined, this.#background);
  readonly settleFeedback = settleFeedback.bind(undefined, this.#background);
  readonly resendFeedback = resendFeedback.bind(undefined, this.#background);
  readonly erase = erase.bind(undefined, this.#background);
  readonly dismiss = dismiss.bind(undefined, this.#background);
  readonly forgetDeletedSchedules = forgetDeletedSchedules.bind(undefined, this.#background);
  readonly keepLastRuns = keepLastRuns.bind(undefined, this.#background);
  readonly changePastPeriods = changePastPeriods.bind(undefined, this.#background);

  constructor(options: PostgresStoreOptions) {
    this.#options = {
      pooled: false,
      isSchemaFixed: false,
      requireSyncReplica: false,
      acceptOff: [],
      who: String(process.pid),
      clock: systemClock,
      answerTimeoutMs: 30_000,
      keeps: { retentionMs: 7 * dayMs },
      ...options,
    };
    const { clock, answerTimeoutMs, requireSyncReplica, acceptOff } = this.#options;
    this.#lock = options.lock && new ProcessLease({ ...this.#options, ...options.lock });
    this.#lanes = new Lanes({ ...this.#options, commitText });
    this.#ordered = new OrderedCalls(this.#lanes.commits, clock, answerTimeoutMs);
    this.#health = new ServerHealth(this.#lanes, clock, requireSyncReplica, undefined, acceptOff);
    this.continuity = {
      probe: () => this.#run('commit', (query) => this.#marks.probe(query)),
      accept: async (record, epoch) => {
        await this.#lanes.checkPrimary();
        return this.#run('alone', (query) => this.#marks.accept(query, record, epoch));
      },
      lastSentAt: () => this.#lanes.commits.lastSentAt,
      timelines: timelinesOf(serverName(options.url)),
    };
    const forgetting = {
      background: this.#background,
      onConnection: <T>(work: (connection: Connection) => Promise<T>): Promise<T> =>
        onConnection({ ...this.#options, what: 'purge' }, clock, work, purgeTimeoutMs),
      clock,
      partitionMaker: new PartitionMaker(this.#background, clock, this.#options.keeps, options.isSchemaFixed),
    };
    this.#purge = new Purge(forgetting);
    this.#shrinking = new Shrinking(forgetting);
    this.#indexes = new IndexRebuilds(this.#background, forgetting.onConnection, options.spareIndexBytes);
  }

  async open(): Promise<StoreIdentity> {
    const { clock, ...options } = this.#options;
    const open = (): Promise<StoreIdentity> =>
      onConnection({ ...options, what: 'open' }, clock, async (connection, server) => {
        this.#lanes.hasMetPooler = await connection.isPooled();
        return (await openStore(connection, server, options)).identity;
      });
    await this.#lock?.take(open);
    const identity = await open();
    this.#health.storeId = identity.storeId;
    this.#isOpen = true;
    return identity;
  }

  take(partitions: readonly number[], owner: OwnerIdentity, now: number): Promise<HeldEpoch[]> {
    return this.#run('alone', (query) => take(query, partitions, owner, now, this.#marks.next()));
  }

  release(held: readonly HeldEpoch[]): Promise<void> {
    return this.#run('alone', (query) => release(query, held));
  }

  async raiseEpochs(epoch: number): Promise<void> {
    await this.#run('alone', (query) => query('SELECT lts.raise_epochs($1)', [epoch]));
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

  recount(nodeGroup: string, max: number): Promise<GroupCounts> {
    return this.#run('read', (query) => recount(query, nodeGroup, max));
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

  commit(batch: CommitBatch): Promise<Outcome[]> {
    if (!this.#isOpen) return Promise.reject(new CommitFailed('STORE_FAILED', this.#notOpen().message, true));
    return this.#run('commit', (query) => commit(query, batch, this.#clashes, this.#marks));
  }

  purge(before: number, limit: number, _waitMs?: number, retentionMs = 0): Promise<number> {
    return this.#purge.run(before, limit, retentionMs);
  }

  compact(): Promise<void> {
    return this.#options.isSchemaFixed ? Promise.resolve() : this.#indexes.run();
  }

  indexArrivals(): Promise<void> {
    return this.#searchIndex.index();
  }

  shrink(maxBytes: number, until: number, limit: number): Promise<number> {
    return this.#shrinking.run(maxBytes, until, limit);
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
    await this.#lock?.release();
  }

  /** Behind a pooler each call runs alone, because the pooler may send the next one to another session. */
  #run<T>(kind: CallKind, work: (query: RunStatement) => Promise<T>): Promise<T> {
    if (!this.#isOpen) return Promise.reject(this.#notOpen());
    return this.#ordered.run(this.#lanes.isPooled ? 'alone' : kind, work);
  }

  #notOpen(): LtsError {
    return new LtsError('STORE_FAILED', `store ${this.#lanes.server} is not open`);
  }
}
