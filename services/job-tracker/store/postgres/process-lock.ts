/*
 * An advisory lock that keeps a second embedded scheduler from a database, as the lock of the data folder does for
 * SQLite. It has a connection of its own, so the server frees it when the process dies. After a lost connection it is
 * taken again. It is no fence: if another process was faster then, the epochs decide.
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
    return (this.#taken ??= this.#lock().then(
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

  async #lock(): Promise<void> {
    const { url, who, pooled, waitMs, clock } = this.#options;
    const server = serverName(url);
    let isPooled = pooled;
    const check = async (connection: Connection): Promise<void> => {
      await requireWritable(connection);
      isPooled ||= await connection.isPooled();
    };
    try {
      this.#connection = await Connection.make({ url, who, pooled, what: 'lock', statementTimeoutMs: 0 }, clock, check);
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

  async #query(sql: string): Promise<void> {
    const { waitMs, clock } = this.#options;
    const answer = Promise.resolve(this.#connection?.query(sql, undefined));
    await withDeadline(answer, waitMs + answerTimeoutMs, 'locking the store', clock);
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
