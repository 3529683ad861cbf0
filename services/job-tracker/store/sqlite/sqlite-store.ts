/**
 * The queues in one SQLite file (WAL). This side only packs, sends and waits; two threads of their own do the work.
 *
 *   caller ──packed batch──▶ writer thread ──BEGIN IMMEDIATE … COMMIT (synced)──▶ queue.db
 *     ▲  └──────────────────▶ reader thread ──short read-only queries───────────▶   │
 *     └──outcomes, in order of the calls──┘
 *
 * Writer: commits, takeovers and reads of the owner run one after the other as they arrive. The lower lane (logs,
 * settlements, purge) runs one small transaction between two of them; large commits purge too (expiry.ts). The log is
 * moved into the file by explicit checkpoints after commits and in idle moments, never inside a commit.
 *
 * Failure: work that fails before its COMMIT is certainly rolled back. An I/O error in COMMIT, a passed deadline or a dead
 * thread leave the outcome unknown. After an I/O error the file is opened again and verified. A second one in a row, or
 * damage, fails the store until the process is restarted. If another process holds the lock, the store waits and names
 * the holder. It never steals a lock, and never copies or deletes a file. A full disk refuses whole commits and harms
 * nothing.
 */
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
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
  type StoreHealth,
  type StoredOwner,
  type StoreIdentity,
} from '../queue-store.js';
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
import { type UserStore, usersBehind } from '../user-store.js';
import { transferList } from '../../../../shared/transfer.js';
import { searchPast } from '../common/search-past.js';
import { packBatch } from './threads/batch-codec.js';
import { unpackOutcomes } from './threads/outcome-codec.js';
import type { StoreFault } from './faults.js';
import { jobsOf, type PackedRows } from './threads/packed-jobs.js';
import type { ReaderCalls } from './threads/reader-thread.js';
import type { ScheduleFilter } from './reads/schedule-reads.js';
import { StoreThread, ThreadFailure } from './threads/store-thread.js';
import type { WriterCalls } from './threads/writer-thread.js';
import type { WriterNotice, WriterOptions } from './threads/writer.js';

/** Options of a SQLite store. */
export interface SqliteStoreOptions {
  /** Path of the database file on a local disk. A missing file is created. */
  file: string;
  cluster: string;
  partitions: number;
  /** Maximum wait for a lock of another process, in milliseconds. Default 10 s. */
  lockWaitMs?: number;
  /** The clock for deadlines on this side of the threads. */
  clock?: Clock;
  /** Time beyond lockWaitMs after which a call without an answer fails, in milliseconds. Default 30 s. */
  answerWithinMs?: number;
  /** Maximum time in which the threads may close before they are ended, in milliseconds. Default 10 s. */
  closeWithinMs?: number;
  /** Faults for tests. */
  faults?: readonly StoreFault[];
}

/** Creates the store with its two threads, one for writing and one for reading. */
export function createSqliteStore(options: SqliteStoreOptions): QueueStore {
  return new SqliteStore(options);
}

class SqliteStore implements QueueStore {
  readonly #options: SqliteStoreOptions;
  readonly #clock: Clock;
  readonly #writer: StoreThread<WriterCalls, WriterNotice>;
  #reader: StoreThread<ReaderCalls, never> | undefined;
  #notice: WriterNotice = { state: 'OK', message: '' };
  #isOpen = false;
  #closed = false;

  readonly users: UserStore = usersBehind((name, args) => this.#writer.call('userCall', [name, args]));

  constructor(options: SqliteStoreOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    const { file, cluster, partitions, lockWaitMs = 10_000, faults = [] } = options;
    const data: WriterOptions = { file, cluster, partitions, lockWaitMs, faults };
    this.#writer = this.#thread('./threads/writer-thread.js', data, lockWaitMs + (options.answerWithinMs ?? 30_000));
  }

  async open(): Promise<StoreIdentity> {
    const identity = await this.#writer.call('open', []);
    this.#isOpen = true;
    return identity;
  }

  take(partitions: readonly number[], owner: OwnerIdentity, now: number): Promise<HeldEpoch[]> {
    return this.#writer.call('take', [partitions, owner, now]);
  }

  release(held: readonly HeldEpoch[]): Promise<void> {
    return this.#writer.call('release', [held]);
  }

  owners(): Promise<StoredOwner[]> {
    return this.#read('owners', []);
  }

  fenced(held: readonly HeldEpoch[]): Promise<number[]> {
    return this.#read('fenced', [held]);
  }

  /** Loads one partition at a time, so that commits of others can run in between. */
  async load(partitions: readonly number[]): Promise<LoadedPartition[]> {
    const all: LoadedPartition[] = [];
    for (const partition of partitions) {
      const loaded = await this.#writer.call('load', [partition]);
      loaded.schedules.resting.forEach(withBuffer);
      all.push(loaded);
    }
    return all;
  }

  readExecuting(partition: number, afterSeq: number, limit: number): Promise<ExecutingRow[]> {
    return this.#writer.call('readExecuting', [partition, afterSeq, limit]);
  }

  recount(nodeGroup: string, most: number): Promise<GroupCounts> {
    return this.#writer.call('recount', [nodeGroup, most]);
  }

  nextDue(partition: number): Promise<number | undefined> {
    return this.#writer.call('nextDue', [partition]);
  }

  async readReady(
    nodeGroup: string,
    after: ReadyKey | undefined,
    limit: number,
    only?: ReadyChoice,
  ): Promise<ReadyRow[]> {
    return withJobs(await this.#writer.call('readReady', [nodeGroup, after, limit, only]));
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): Promise<ReadyKey | undefined> {
    return this.#writer.call('seekReady', [nodeGroup, after, types]);
  }

  readDemands(nodeGroup: string, after: ReadyKey | undefined, rows: number): Promise<ReadyDemands> {
    return this.#read('readDemands', [nodeGroup, after, rows]);
  }

  async commit(batch: CommitBatch): Promise<Outcome[]> {
    const packed = packBatch(batch);
    try {
      return unpackOutcomes(await this.#writer.call('commit', [packed], transferList(packed.numbers, packed.jobs)));
    } catch (error) {
      throw commitFailed(error);
    }
  }

  appendLogs(nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
    return this.#writer.call('appendLogs', [nodeGroup, lines]);
  }

  readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]> {
    return this.#read('readFeedback', [submitNodeGroup, partitions, afterSeq, now, limit]);
  }

  settleFeedback(settled: FeedbackSettlement): Promise<void> {
    return this.#writer.call('settleFeedback', [settled]);
  }

  resendFeedback(ids: readonly string[], submitNodeGroup: string, now: number): Promise<number> {
    return this.#writer.call('resendFeedback', [ids, submitNodeGroup, now]);
  }

  purge(before: number, limit: number, waitMs = 0): Promise<number> {
    return this.#writer.call('purge', [before, limit, waitMs]);
  }

  expire(before: number, waitMs = 0): Promise<void> {
    return this.#writer.call('expire', [before, waitMs]);
  }

  noteArrivals(): Promise<void> {
    return this.#writer.call('noteArrivals', []);
  }

  shrink(maxBytes: number, until: number, limit: number): Promise<number> {
    return this.#writer.call('shrink', [maxBytes, until, limit]);
  }

  appendAudit(rows: readonly Omit<AuditRow, 'seq'>[]): Promise<void> {
    return this.#writer.call('appendAudit', [rows]);
  }

  listAudit(filter: AuditFilter): ReturnType<AuditStore['listAudit']> {
    return this.#read('listAudit', [filter]);
  }

  forgetAudit(before: number, keep: number): Promise<number> {
    return this.#writer.call('forgetAudit', [before, keep]);
  }

  revoke(revocation: Revocation): Promise<void> {
    return this.#writer.call('revoke', [revocation]);
  }

  listRevocations(): Promise<Revocation[]> {
    return this.#read('listRevocations', []);
  }

  readonly statistics: StatisticsStore = {
    writeCounts: (process, rows) => this.#writer.call('writeCounts', [process, rows]),
    readCounts: (filter) => this.#read('readCounts', [filter]),
    forgetCounts: (stretch, before) => this.#writer.call('forgetCounts', [stretch, before]),
    noteRelease: (release) => this.#writer.call('noteRelease', [release]),
    listReleases: (nodeGroup, until, limit) => this.#read('listReleases', [nodeGroup, until, limit]),
  };

  async findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    if ('id' in target) return withBuffer(await this.#read('findById', [target.id]));
    const { nodeGroup, taskId } = target;
    const live = await this.#read('findLive', [nodeGroup, taskId]);
    if (live !== undefined) return withBuffer(live);
    let before: number | undefined = Number.MAX_SAFE_INTEGER;
    while (before !== undefined) {
      const found: ReturnType<ReaderCalls['searchTask']> = await this.#read('searchTask', [nodeGroup, taskId, before]);
      if (found.row !== undefined) return withBuffer(found.row);
      before = found.nextBefore;
    }
    return undefined;
  }

  listInstances(filter: InstanceFilter): Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }> {
    return this.#read('listInstances', [filter]);
  }

  listByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): Promise<IdPage> {
    return this.#read('listByIds', [filter, range]);
  }

  findStates(ids: readonly string[]): Promise<KnownState[]> {
    return this.#read('findStates', [ids]);
  }

  async findJobs(ids: readonly string[]): Promise<Buffer[]> {
    return (await this.#read('findJobs', [ids])).map((job) => withBuffer({ job }).job);
  }

  listLive(nodeGroup: string, afterKey: string, limit: number): Promise<LivePage> {
    return this.#read('listLive', [nodeGroup, afterKey, limit]);
  }

  oldestArrival(): Promise<number | undefined> {
    return this.#read('oldestArrival', []);
  }

  size(): Promise<number> {
    return this.#read('size', []);
  }

  listAttempts(id: string): Promise<AttemptRow[]> {
    return this.#read('listAttempts', [id]);
  }

  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine?: number,
  ): Promise<{ rows: LogRow[]; nextAfter: number | undefined }> {
    return this.#read('listLogs', [id, attempt, afterLine, limit, lastLine]);
  }

  lastLogLine(id: string, attempt: number, skipped: number, lastLine?: number): Promise<number> {
    return this.#read('lastLogLine', [id, attempt, skipped, lastLine]);
  }

  listFeedback(submitNodeGroup: string, deadOnly: boolean, limit: number): Promise<FeedbackRow[]> {
    return this.#read('listFeedback', [submitNodeGroup, deadOnly, limit]);
  }

  countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]> {
    return this.#read('countFeedback', []);
  }

  countBefore(nodeGroup: string, key: ReadyKey, most: number): Promise<number> {
    return this.#read('countBefore', [nodeGroup, key, most]);
  }

  async readSchedules(
    partition: number,
    after: ScheduleKey | undefined,
    until: number,
    limit: number,
  ): Promise<ScheduleRow[]> {
    return withJobs(await this.#writer.call('readSchedules', [partition, after, until, limit]));
  }

  async readSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return withBuffer(await this.#writer.call('readSchedule', [nodeGroup, taskId]));
  }

  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): Promise<GuardedRun[]> {
    return this.#writer.call('readUnguardedRuns', [nodeGroup, taskId, limit]);
  }

  listSchedules(filter: ScheduleFilter): Promise<ScheduleRow[]> {
    return this.#read('listSchedules', [filter]);
  }

  listNextSchedules(...which: Parameters<QueueStore['listNextSchedules']>): Promise<ScheduleRow[]> {
    return this.#read('listNextSchedules', which);
  }

  async listDefinitions(nodeGroup: string, taskId: string): Promise<PastDefinition[]> {
    return (await this.#read('listDefinitions', [nodeGroup, taskId])).map(withBuffer);
  }

  async findSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return withBuffer(await this.#read('findSchedule', [nodeGroup, taskId]));
  }

  async findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined> {
    const past = await searchPast((before) => this.#read('searchPast', [nodeGroup, taskId, before]));
    return past === undefined ? undefined : { ...past, nodeGroup, taskId, job: Buffer.from(past.job) };
  }

  async health(): Promise<StoreHealth> {
    const disk = await statfs(dirname(this.#options.file)).catch(() => undefined);
    const host = { freeBytes: disk === undefined ? 0 : disk.bavail * disk.bsize, clockOffsetMs: 0, warnings: [] };
    return this.#closed ? { state: 'CLOSED', message: '', ...host } : { ...this.#notice, ...host };
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#isOpen = false;
    const closeReader = () => this.#reader?.call('close', []);
    const closeWriter = () => this.#writer.call('close', []);
    await Promise.all([this.#end(this.#writer, closeWriter), this.#reader && this.#end(this.#reader, closeReader)]);
  }

  /** Ends a thread that does not close by itself in time. */
  async #end(thread: { end(): Promise<void> }, close: () => Promise<unknown> | undefined): Promise<void> {
    const closing = close()?.catch(() => undefined);
    const enough = new AbortController();
    await Promise.race([
      closing,
      this.#clock.sleep(this.#options.closeWithinMs ?? 10_000, enough.signal).catch(() => undefined),
    ]);
    enough.abort();
    await thread.end();
  }

  async #read<K extends keyof ReaderCalls>(
    name: K,
    args: Parameters<ReaderCalls[K]>,
  ): Promise<ReturnType<ReaderCalls[K]>> {
    if (!this.#isOpen) throw new LtsError('STORE_FAILED', `store ${this.#options.file} is not open`);
    this.#reader ??= this.#thread<StoreThread<ReaderCalls, never>>(
      './threads/reader-thread.js',
      { file: this.#options.file },
      this.#options.answerWithinMs ?? 30_000,
    );
    return this.#reader.call(name, args);
  }

  #thread<T>(entry: string, data: unknown, deadlineMs: number): T {
    return new StoreThread({
      entry: new URL(entry, import.meta.url),
      data,
      clock: this.#clock,
      deadlineMs,
      onNotice: (notice: WriterNotice) => (this.#notice = notice),
      onDeath: (message) => {
        if (!this.#closed) this.#notice = { state: 'FAILED', message };
      },
    }) as T;
  }
}

/** Restores rows with their packed jobs. */
function withJobs<T extends { job?: Buffer | undefined }>({ rows, jobLengths, jobs }: PackedRows<T>): T[] {
  const nextJob = jobsOf(jobLengths, jobs);
  for (const row of rows) row.job = nextJob();
  return rows;
}

/** Converts the job to a Buffer, because buffers arrive from another thread as plain bytes. */
function withBuffer<T extends { job: Buffer | undefined } | undefined>(row: T): T {
  if (row?.job !== undefined) row.job = Buffer.from(row.job.buffer, row.job.byteOffset, row.job.length);
  return row;
}

function commitFailed(error: unknown): CommitFailed {
  const { reason, message, rolledBack } =
    error instanceof ThreadFailure ? error : { reason: 'STORE_FAILED', message: String(error), rolledBack: false };
  const known =
    reason === 'STORE_LOCKED' || reason === 'STALE_EPOCH' || reason === 'DISK_LOW' ? reason : 'STORE_FAILED';
  return new CommitFailed(known, message, rolledBack, error);
}
