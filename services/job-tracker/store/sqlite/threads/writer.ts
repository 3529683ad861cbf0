import type { ExecutingRow, GroupCounts, ReadyChoice, ReadyKey, ReadyRow } from '../../queue-rows.ts';
import type { CommitBatch, HeldEpoch, LoadedPartition, OwnerIdentity, StoreIdentity } from '../../queue-store.ts';
import type { GuardedRun, ScheduleKey, ScheduleRow } from '../../schedule-store.ts';
import type { Outcome } from '../../transitions.ts';
import { recogniseFullDisk } from '../../../../../shared/disk/why-full.ts';
import { applyBatch, applyOneByOne } from '../commit/apply-batch.ts';
import { prepareBulkSql } from '../commit/bulk-sql.ts';
import { Checkpoints } from './checkpoints.ts';
import { openForWriting, type Wanted } from '../database.ts';
import { Expiry } from '../retention/expiry.ts';
import { FactsCache } from '../commit/facts-cache.ts';
import { FaultPlan, type StoreFault } from '../faults.ts';
import { readScheduledGroups } from '../commit/live-schedules.ts';
import { prepareRunStateSql } from '../commit/run-state-sql.ts';
import { prepareKeySql } from '../commit/key-sql.ts';
import { LockWait } from '../lock-wait.ts';
import { Names } from '../commit/names.ts';
import { OwnerReads } from '../reads/owner-reads.ts';
import { prepareScheduleSql } from '../commit/schedule-sql.ts';
import { describeFailure, kindOf, reasonOfDriver, sqliteCode } from '../sqlite-errors.ts';
import { StoreFailure } from '../store-failure.ts';
import { undoAhead } from '../commit/undo-ahead.ts';
import { LateEnds } from '../search/late-ends.ts';
import { prepareWriterSql } from '../commit/writer-sql.ts';
import type { WriterState } from '../commit/writer-state.ts';
import { rewriteAfterErasure } from '../retention/erase.ts';

export interface WriterOptions extends Wanted {
  lockWaitMs: number;
  faults: readonly StoreFault[];
}

interface Opened {
  state: WriterState;
  reads: OwnerReads;
  checkpoints: Checkpoints;
  identity: StoreIdentity;
}

/** A notice that the writer sends by itself. */
export type WriterNotice = { state: 'OK' | 'LOCKED' | 'FAILED'; message: string };

/**
 * The only connection that writes. Transactions are BEGIN IMMEDIATE and short. After an I/O error the file is opened
 * again and verified. A second error in a row, or damage, fails the store permanently.
 */
export class Writer {
  readonly #expiry = new Expiry();
  readonly #options: WriterOptions;
  readonly #locks: LockWait;
  readonly #faults: FaultPlan;
  readonly #notify: (notice: WriterNotice) => void;
  #open: Opened | undefined;
  #failed: StoreFailure | undefined;
  #ioErrorsInRow = 0;

  constructor(options: WriterOptions, notify: (notice: WriterNotice) => void) {
    this.#options = options;
    this.#notify = notify;
    this.#faults = new FaultPlan(options.faults);
    this.#locks = new LockWait(options.file, options.lockWaitMs, (message) =>
      notify(message === undefined ? { state: 'OK', message: '' } : { state: 'LOCKED', message }),
    );
  }

  open(): StoreIdentity {
    this.#open ??= this.#connect();
    return this.#open.identity;
  }

  commit(batch: CommitBatch): Outcome[] {
    try {
      return this.transact((w) => {
        this.#expiry.makeRoom(w.db, batch.transitions);
        return applyBatch(w, batch);
      });
    } catch (error) {
      // If deleting was the cause, it must not fail the next commit too.
      this.#expiry.stop();
      if (!(error instanceof StoreFailure) || !error.rolledBack || kindOf(error.cause) !== 'data') throw error;
      return this.transact((w) => applyOneByOne(w, batch));
    }
  }

  expire(before: number, waitMs: number, retentionMs: number): void {
    this.read(({ db }) => this.#expiry.allow(db, before, waitMs, retentionMs));
  }

  take(partitions: readonly number[], owner: OwnerIdentity, now: number): HeldEpoch[] {
    return this.transact((w) => {
      const { db, facts, names } = w;
      // Another process may have written since the cache was filled.
      facts.clear();
      names.clear();
      readScheduledGroups(w);
      const takenAt = db.prepare<[number], number | null>('SELECT taken_at FROM ownership WHERE part = ?').pluck();
      const raise = db.prepare<[string, string, number, number, number], number>(
        'UPDATE ownership SET epoch = epoch + 1, node_id = ?, incarnation = ?, pid = ?, taken_at = ? WHERE part = ? RETURNING epoch',
      );
      return partitions.map((partition) => {
        if ((takenAt.get(partition) ?? now) > now) undoAhead(w, partition, now);
        const epoch = raise.pluck().get(owner.nodeId, owner.incarnation, owner.pid, now, partition);
        if (epoch === undefined)
          throw new StoreFailure('CONFIG_INVALID', `the store has no partition ${partition}`, true);
        return { partition, epoch };
      });
    });
  }

  /** Releases partitions. Their epochs are raised too, so that later commits of the former owner are refused. */
  release(held: readonly HeldEpoch[]): void {
    this.transact(({ db }) => {
      const release = db.prepare(
        'UPDATE ownership SET epoch = epoch + 1, node_id = NULL, incarnation = NULL, pid = NULL WHERE part = ? AND epoch = ?',
      );
      for (const { partition, epoch } of held) release.run(partition, epoch);
    });
  }

  load(partition: number): LoadedPartition {
    return this.read((_state, reads) => reads.load(partition));
  }

  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): ReadyRow[] {
    return this.read((_state, reads) => reads.readReady(nodeGroup, after, limit, only));
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): ReadyKey | undefined {
    return this.read((_state, reads) => reads.seekReady(nodeGroup, after, types));
  }

  readExecuting(partition: number, afterSeq: number, limit: number): ExecutingRow[] {
    return this.read((_state, reads) => reads.readExecuting(partition, afterSeq, limit));
  }

  recount(nodeGroup: string, max: number): GroupCounts {
    return this.read((_state, reads) => reads.recount(nodeGroup, max));
  }

  nextDue(partition: number): number | undefined {
    return this.read((_state, reads) => reads.nextDue(partition));
  }

  readSchedules(partition: number, after: ScheduleKey | undefined, until: number, limit: number): ScheduleRow[] {
    return this.read((_state, { schedules }) => schedules.readSchedules(partition, after, until, limit));
  }

  readSchedule(nodeGroup: string, taskId: string): ScheduleRow | undefined {
    return this.read((_state, { schedules }) => schedules.readSchedule(nodeGroup, taskId));
  }

  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): GuardedRun[] {
    return this.read((_state, { schedules }) => schedules.readUnguardedRuns(nodeGroup, taskId, limit));
  }

  /** Runs work in one transaction; throws StoreFailure. */
  transact<T>(work: (state: WriterState) => T): T {
    const { state } = this.#opened();
    const { db, sql } = state;
    let committing = false;
    try {
      this.#locks.run(() => sql.begin.run(), db);
      this.#faults.begin();
      const result = work(state);
      this.#faults.reach('work');
      this.#faults.reach('before-commit');
      committing = true;
      sql.commit.run();
      this.#faults.reach('after-commit');
      this.#ioErrorsInRow = 0;
      return result;
    } catch (error) {
      throw this.#giveUp(state, error, committing);
    }
  }

  /**
   * Moves the log into the file when it is long enough.
   *
   * @param idle whether no call waits
   */
  checkpoint(idle: boolean): void {
    if (this.#open === undefined) return;
    const { checkpoints, state } = this.#open;
    try {
      checkpoints.run(idle);
    } catch (error) {
      // The committed data is still in the log. An I/O error is handled as in a commit.
      this.#giveUp(state, error, false);
    }
  }

  /** Closes the store and leaves one file with an empty log. */
  close(): void {
    if (this.#open === undefined) return;
    const { state, checkpoints } = this.#open;
    this.#open = undefined;
    try {
      rewriteAfterErasure(state.db);
      checkpoints.finish();
    } finally {
      state.db.close();
    }
  }

  #connect(): Opened {
    const { db, identity } = openForWriting(this.#options, this.#locks);
    const state: WriterState = {
      db,
      sql: prepareWriterSql(db),
      bulk: prepareBulkSql(db),
      names: new Names(db),
      facts: new FactsCache(),
      schedules: prepareScheduleSql(db),
      scheduled: new Set(),
      lastSeq: 0,
      lastOwed: 0,
      purgedSeq: 0,
      nextBlock: 0,
      indexing: undefined,
      keys: prepareKeySql(db),
      states: prepareRunStateSql(db),
      hasStates: 1,
      notedKeys: new Map(),
      limitsOfAllKeys: new Map(),
      late: new LateEnds(),
      knownSince: 0,
    };
    readScheduledGroups(state);
    const checkpoints = new Checkpoints(db);
    // An earlier process, or a failed sync, may have left log pages that are only in memory. New commits must not
    // depend on them.
    checkpoints.finish();
    return { state, identity, reads: new OwnerReads(state), checkpoints };
  }

  #opened(): Opened {
    if (this.#failed !== undefined) throw this.#failed;
    if (this.#open === undefined)
      throw new StoreFailure('STORE_FAILED', `store ${this.#options.file} is not open`, true);
    return this.#open;
  }

  /** Reads outside a transaction; throws StoreFailure. */
  read<T>(work: (state: WriterState, reads: OwnerReads) => T): T {
    const { reads, state } = this.#opened();
    try {
      return work(state, reads);
    } catch (error) {
      throw this.#giveUp(state, error, false);
    }
  }

  /** Rolls back and returns what is known about the outcome. */
  #giveUp(state: WriterState, thrown: unknown, committing: boolean): StoreFailure {
    const error = recogniseFullDisk(this.#options.file, thrown);
    const kind = kindOf(error);
    // The shared memory grows only after the commit is in the log.
    const isUnwritten = kind === 'busy' || (kind === 'full' && sqliteCode(thrown) !== 'SQLITE_IOERR_SHMSIZE');
    const rolledBack = rollback(state) && (!committing || isUnwritten);
    state.facts.clear();
    state.names.clear();
    if (error instanceof StoreFailure) return error;
    const reason = reasonOfDriver(error);
    const failure = new StoreFailure(reason, describeFailure(this.#options.file, error), rolledBack, error);
    if (kind === 'io') this.#reopen(failure);
    else if (kind === 'damaged' || kind === 'foreign') this.#fail(failure);
    return failure;
  }

  /**
   * After an I/O error the kernel may have dropped pages, so the file must be opened again and verified. This is tried
   * only once.
   */
  #reopen(failure: StoreFailure): void {
    this.#ioErrorsInRow++;
    try {
      this.#open?.state.db.close();
      this.#open = undefined;
      if (this.#ioErrorsInRow > 1) throw failure;
      this.#open = this.#connect();
    } catch (error) {
      this.#fail(error instanceof StoreFailure ? error : failure);
    }
  }

  #fail(failure: StoreFailure): void {
    this.#failed = new StoreFailure(
      failure.reason,
      `${failure.message}; the store has stopped: check the disk, then restart LTS`,
      true,
      failure,
    );
    this.#notify({ state: 'FAILED', message: this.#failed.message });
  }
}

/** Whether nothing of the open transaction can be stored any more. */
function rollback({ db }: WriterState): boolean {
  try {
    if (db.inTransaction) db.exec('ROLLBACK');
    return true;
  } catch {
    return false;
  }
}
