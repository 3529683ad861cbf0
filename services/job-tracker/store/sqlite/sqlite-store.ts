/**
 * The queues in one SQLite file (WAL). This side only packs, sends and waits; two threads of their own do the work.
 *
 *   caller ──packed batch──▶ writer thread ──BEGIN IMMEDIATE … COMMIT (synced)──▶ queue.db
 *     ▲  └──────────────────▶ reader thread ──short read-only queries───────────▶   │
 *     └──outcomes, in order of the calls──┘
 *
 * Writer: commits, takeovers and reads of the owner run one after the other as they arrive. The background queue (logs,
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
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { type Clock, systemClock } from '../../../../shared/time/clock.ts';
import type { AuditStore } from '../audit-store.ts';
import type { CatalogStore } from '../catalog/catalog-store.ts';
import { CommitFailed } from '../commit-failed.ts';
import type { ReadyChoice, ReadyKey, ReadyRow } from '../queue-rows.ts';
import type { CommitBatch, LoadedPartition, QueueStore, StoreIdentity } from '../queue-store.ts';
import type { PastSchedule, ScheduleKey, ScheduleRow } from '../schedule-store.ts';
import type { StoreHealth } from '../store-health.ts';
import type { Outcome } from '../transitions.ts';
import type { StatisticsStore } from '../statistics-store.ts';
import type { InstanceRow, InstanceTarget, StatusStore } from '../status-store.ts';
import type { UserStore } from '../user-store.ts';
import { transferList } from '../../../../shared/transfer.ts';
import { forward, pick } from '../common/facets.ts';
import { searchPast } from '../common/search-past.ts';
import { packBatch } from './threads/batch-codec.ts';
import { unpackOutcomes } from './threads/outcome-codec.ts';
import type { StoreFault } from './faults.ts';
import { jobsOf, type PackedRows } from './threads/packed-jobs.ts';
import type { ReaderCalls } from './threads/reader-thread.ts';
import { type StartThread, StoreThread, ThreadFailure, type ThreadStart } from './threads/store-thread.ts';
import type { WriterCalls } from './threads/writer-thread.ts';
import type { WriterNotice, WriterOptions } from './threads/writer.ts';
import { withStoredTaskIds } from '../stored-task-ids.ts';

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
  answerTimeoutMs?: number;
  /** Maximum time in which the threads may close before they are ended, in milliseconds. Default 10 s. */
  closeTimeoutMs?: number;
  /** Faults for tests. */
  faults?: readonly StoreFault[];
  /** Source of threads. Default: a new Worker. */
  startThread?: StartThread | undefined;
}

/** Creates the store with its two threads, one for writing and one for reading. */
export function createSqliteStore(options: SqliteStoreOptions): QueueStore {
  return withStoredTaskIds(new SqliteStore(options));
}

class SqliteStore implements QueueStore {
  readonly #options: SqliteStoreOptions;
  readonly #clock: Clock;
  readonly #writer: StoreThread<WriterCalls, WriterNotice>;
  #reader: StoreThread<ReaderCalls, never> | undefined;
  #notice: WriterNotice = { state: 'OK', message: '' };
  #isOpen = false;
  #closed = false;

  readonly #writes = forward<WriterCalls>((name, args) => this.#writer.call(name as never, args as never));
  readonly #reads = forward<ReaderCalls>((name, args) => this.#read(name, args));

  readonly status: StatusStore = forward<ReaderCalls, Pick<StatusStore, 'findInstance' | 'findPastSchedule'>>(
    (name, args) => this.#read(name, args),
    {
      findInstance: (target) => this.#findInstance(target),
      findPastSchedule: (nodeGroup, taskId) => this.#findPastSchedule(nodeGroup, taskId),
    },
  );
  readonly audit: AuditStore = {
    ...pick(this.#writes, 'appendAudit', 'forgetAudit', 'revoke'),
    ...pick(this.#reads, 'listAudit', 'listRevocations'),
  };
  readonly statistics: StatisticsStore = {
    ...pick(this.#writes, 'writeCounts', 'forgetCounts', 'saveRelease'),
    ...pick(this.#reads, 'readCounts', 'listReleases'),
  };
  readonly users: UserStore = this.#writes;
  readonly catalog: CatalogStore = {
    ...pick(this.#writes, 'putEntry', 'deleteEntry'),
    ...pick(this.#reads, 'listStamps', 'listEntries', 'findEntry'),
  };

  readonly take = this.#writes.take;
  readonly release = this.#writes.release;
  readonly raiseEpochs = this.#writes.raiseEpochs;
  readonly readExecuting = this.#writes.readExecuting;
  readonly recount = this.#writes.recount;
  readonly nextDue = this.#writes.nextDue;
  readonly seekReady = this.#writes.seekReady;
  readonly appendLogs = this.#writes.appendLogs;
  readonly settleFeedback = this.#writes.settleFeedback;
  readonly resendFeedback = this.#writes.resendFeedback;
  readonly keepLastRuns = this.#writes.keepLastRuns;
  readonly changePastPeriods = this.#writes.changePastPeriods;
  readonly indexArrivals = this.#writes.indexArrivals;
  readonly erase = this.#writes.erase;
  readonly dismiss = this.#writes.dismiss;
  readonly forgetDeletedSchedules = this.#writes.forgetDeletedSchedules;
  readonly shrink = this.#writes.shrink;
  readonly readUnguardedRuns = this.#writes.readUnguardedRuns;
  readonly owners = this.#reads.owners;
  readonly fenced = this.#reads.fenced;
  readonly readDemands = this.#reads.readDemands;
  readonly readFeedback = this.#reads.readFeedback;

  constructor(options: SqliteStoreOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    const { file, cluster, partitions, lockWaitMs = 10_000, faults = [] } = options;
    const data: WriterOptions = { file, cluster, partitions, lockWaitMs, faults };
    this.#writer = this.#thread('writer', data, lockWaitMs + (options.answerTimeoutMs ?? 30_000));
  }

  async open(): Promise<StoreIdentity> {
    const identity = await this.#writer.call('open', []);
    this.#isOpen = true;
    return identity;
  }

  /** Loads one partition at a time, so that commits of others can run in between. */
  async load(partitions: readonly number[]): Promise<LoadedPartition[]> {
    const all: LoadedPartition[] = [];
    for (const partition of partitions) {
      const loaded = await this.#writer.call('load', [partition]);
      withBuffers(loaded.schedules.resting);
      all.push(loaded);
    }
    return all;
  }

  async readReady(
    nodeGroup: string,
    after: ReadyKey | undefined,
    limit: number,
    only?: ReadyChoice,
  ): Promise<ReadyRow[]> {
    return withJobs(await this.#writer.call('readReady', [nodeGroup, after, limit, only]));
  }

  async commit(batch: CommitBatch): Promise<Outcome[]> {
    const packed = packBatch(batch);
    try {
      return unpackOutcomes(await this.#writer.call('commit', [packed], transferList(packed.numbers, packed.jobs)));
    } catch (error) {
      throw commitFailed(error);
    }
  }

  purge(before: number, limit: number, waitMs = 0, retentionMs = 0): Promise<number> {
    return this.#writer.call('purge', [before, limit, waitMs, retentionMs]);
  }

  expire(before: number, waitMs = 0, retentionMs = 0): Promise<void> {
    return this.#writer.call('expire', [before, waitMs, retentionMs]);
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
    return withBuffers(await this.#writer.call('readSchedule', [nodeGroup, taskId]));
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
      this.#clock.sleep(this.#options.closeTimeoutMs ?? 10_000, enough.signal).catch(() => undefined),
    ]);
    enough.abort();
    await thread.end();
  }

  async #findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    if ('id' in target) return this.#reads.findById(target.id);
    const { nodeGroup, taskId } = target;
    let row = await this.#reads.findLive(nodeGroup, taskId);
    let before: number | undefined = Number.MAX_SAFE_INTEGER;
    while (row === undefined && before !== undefined)
      ({ row, nextBefore: before } = await this.#reads.searchTask(nodeGroup, taskId, before));
    return withBuffers(row);
  }

  async #findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined> {
    const past = await searchPast((before) => this.#reads.searchPast(nodeGroup, taskId, before));
    return past === undefined ? undefined : { ...past, nodeGroup, taskId, job: Buffer.from(past.job) };
  }

  async #read(name: string, args: unknown[]): Promise<unknown> {
    if (!this.#isOpen) throw new LtsError('STORE_FAILED', `store ${this.#options.file} is not open`);
    this.#reader ??= this.#thread<StoreThread<ReaderCalls, never>>(
      'reader',
      { file: this.#options.file },
      this.#options.answerTimeoutMs ?? 30_000,
    );
    return withBuffers(await this.#reader.call(name as never, args as never));
  }

  #thread<T>(role: ThreadStart['role'], data: unknown, deadlineMs: number): T {
    return new StoreThread({
      thread: { role, data },
      start: this.#options.startThread,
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

/** Converts the jobs of a result (a job, a row, or a list of either) to Buffers: threads pass them as plain bytes. */
function withBuffers<T>(result: T): T {
  if (result instanceof Uint8Array) return Buffer.from(result.buffer, result.byteOffset, result.length) as T;
  if (Array.isArray(result)) return result.map(withBuffers) as T;
  if (typeof result === 'object' && result !== null && 'job' in result) result.job = withBuffers(result.job);
  return result;
}

function commitFailed(error: unknown): CommitFailed {
  const { reason, message, rolledBack } =
    error instanceof ThreadFailure ? error : { reason: 'STORE_FAILED', message: String(error), rolledBack: false };
  const known =
    reason === 'STORE_LOCKED' || reason === 'STALE_EPOCH' || reason === 'DISK_LOW' ? reason : 'STORE_FAILED';
  return new CommitFailed(known, message, rolledBack, error);
}
