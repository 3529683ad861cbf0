/*
 * An advisory lock that keeps a second embedded scheduler from a database, as the lock of the data folder does for
 * SQLite. It has a connection of its own, so the server frees it when the process dies. After a lost connection it is
 * taken again, and a new process leaves time for that if the store names an owner. It is no fence: the epochs are.
 */
import { LtsError } from '../../../../shared/errors/lts-error.js';
import type { Clock, Timer } from '../../../../shared/time/clock.js';
import { withDeadline } from '../../../../shared/time/deadline.js';
import { Connection, type ConnectionOptions, requireWritable, serverName } from './connections/connection.js';
import { failureOf, PgFailure } from './pg-errors.js';

/** "ltse" as a number. */
const lockKey = 0x6c747365;
const lockNotAvailable = '55P03';
const checkEveryMs = 500;
/** Time in which a live holder is back, once the server answers. */
const returnMs = 6 * checkEveryMs;
const answerTimeoutMs = 30_000;

export interface ProcessLockOptions {
  /** Maximum wait for a process that is ending. */
  waitMs: number;
  /** Called when another process has the lock. */
  onRefused: (error: LtsError) => void;
}

type Options = ProcessLockOptions & Pick<ConnectionOptions, 'url' | 'who' | 'pooled'> & { clock: Clock };

export class ProcessLock {
  readonly #options: Options;
  #connection: Connection | undefined;
  #taken: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isReleased = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Takes the lock and keeps it until release(). Rejects with STORE_LOCKED, or with the error of the connection. */
  take(): Promise<void> {
    return (this.#taken ??= this.#lock(true).then(
      () => this.#checkLater(),
      (error: LtsError) => {
        if (error.reason === 'STORE_LOCKED' && !(error instanceof PgFailure)) this.#options.onRefused(error);
        else this.#taken = undefined;
        throw error;
      },
    ));
  }

  async release(): Promise<void> {
    this.#isReleased = true;
    this.#timer?.cancel();
    await this.#connection?.close();
  }

  async #lock(isFirst = false): Promise<void> {
    const { url, who, pooled, waitMs, clock } = this.#options;
    const server = serverName(url);
    let isPooled = pooled;
    const check = async (connection: Connection): Promise<void> => {
      await requireWritable(connection);
      isPooled ||= await connection.isPooled();
    };
    try {
      this.#connection = await Connection.make({ url, who, pooled, what: 'lock', statementTimeoutMs: 0 }, clock, check);
      if (isFirst && (await this.#mayHolderReturn())) await clock.sleep(returnMs);
      if (this.#isReleased) throw new Error('the store is closed');
      await this.#query(lockStatements(isPooled, waitMs));
    } catch (error) {
      this.#connection?.destroy(error);
      if (error instanceof LtsError) throw error;
      if ((error as { code?: unknown }).code !== lockNotAvailable) throw failureOf(server, error, false);
      throw new LtsError(
        'STORE_LOCKED',
        `the scheduler of another process holds store ${server}; end that process first, or run "lts standalone" and give each replica a JobClient and a TaskTracker`,
      );
    }
  }

  /** Whether a process has neither released its partitions nor holds the lock: it was killed, or is reconnecting. */
  async #mayHolderReturn(): Promise<boolean> {
    if (!(await this.#query("SELECT 1 WHERE to_regclass('lts.ownership') IS NOT NULL"))) return false;
    return this.#query(`SELECT 1 FROM lts.ownership WHERE incarnation <> '' AND NOT EXISTS (
      SELECT 1 FROM pg_locks l JOIN pg_database d ON d.oid = l.database
      WHERE locktype = 'advisory' AND objid = ${lockKey} AND datname = current_database())`);
  }

  /** Returns whether the statement has found a row. */
  async #query(sql: string): Promise<boolean> {
    const { waitMs, clock } = this.#options;
    const answer = Promise.resolve(this.#connection?.query(sql, undefined));
    return Boolean((await withDeadline(answer, waitMs + answerTimeoutMs, 'locking the store', clock))?.rowCount);
  }

  #checkLater(): void {
    if (this.#isReleased) return;
    this.#timer = this.#options.clock.after(checkEveryMs, () => void this.#check(), { unref: true });
  }

  async #check(): Promise<void> {
    try {
      await this.#query('SELECT 1');
    } catch (error) {
      this.#connection?.destroy(error);
      // The other connections of the store report an outage.
      if (!this.#isReleased) await this.#lock().catch(() => undefined);
    }
    this.#checkLater();
  }
}

function lockStatements(isPooled: boolean, waitMs: number): string {
  const begin = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = ${Math.ceil(waitMs)}`;
  // A pooler keeps a session only for a transaction. This one holds no snapshot, so it does not hinder vacuum. Its
  // timeout, or else the keepalives, free the lock of a host that has vanished.
  return isPooled
    ? `${begin}; SET LOCAL idle_in_transaction_session_timeout = '60s'; SELECT pg_advisory_xact_lock(${lockKey})`
    : `${begin}; SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 3;
       SELECT pg_advisory_lock(${lockKey}); COMMIT`;
}
