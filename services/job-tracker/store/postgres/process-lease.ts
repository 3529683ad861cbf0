/*
 * A lease that keeps a second embedded scheduler from a database, as the lock of the data folder does for SQLite. It is
 * no fence: the epochs are.
 *
 * The holder raises the revision of a row of the catalog, and deletes the row at its end. A new process watches it. It
 * takes a lease that stands still, waits while the holder drains, and is otherwise refused. It counts its own polls and
 * reads no clock, so an outage of the database ends no lease.
 *
 * Without a pooler the holder also has an advisory lock, which lasts while its thread is blocked. A holder of 0.23.0 has
 * only that lock.
 */
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../shared/time/deadline.ts';
import { Connection, type ConnectionOptions, requireWritable, serverName } from './connections/connection.ts';
import { failureOf, PgFailure } from './pg-errors.ts';

/** "ltse" as a number. */
const lockKey = 0x6c747365;
const [pollMs, renewEveryMs] = [100, 500];
/** Lengths of a lease. Beside the lock, it only covers the time in which a live holder connects again. */
const [directLeaseMs, pooledLeaseMs] = [3_000, 10_000];
const answerTimeoutMs = 30_000;
const releaseTimeoutMs = 1_000;

const lookText = `SELECT to_regclass('lts.catalog') IS NOT NULL AS "hasCatalog", EXISTS (SELECT FROM pg_locks l JOIN pg_database d ON d.oid = l.database
  WHERE locktype = 'advisory' AND objid = ${lockKey} AND granted AND datname = current_database()) AS "isLocked"`;
const readText = `SELECT coalesce(revision, 0) AS revision, (body::json ->> 'isDraining')::boolean AS "isDraining",
  coalesce((body::json ->> 'leaseMs')::int, (SELECT ${directLeaseMs} FROM lts.ownership WHERE incarnation <> '' LIMIT 1), 0) AS "leaseMs"
  FROM (SELECT) one LEFT JOIN lts.catalog ON kind = 'lease'`;
/** Waits for neither the disk nor a standby, since the next renewal repeats what a crash loses. */
const writeText = `INSERT INTO lts.catalog AS c (kind, name, revision, changed_at, body)
  SELECT 'lease', 'embedded', 1, 0, $1 WHERE set_config('synchronous_commit', 'off', true) <> ''
  ON CONFLICT (kind, name) DO UPDATE SET revision = c.revision + 1, body = excluded.body WHERE c.revision = coalesce($2, c.revision) RETURNING 1`;
const releaseText = `DELETE FROM lts.catalog WHERE kind = 'lease' AND strpos(body, $1) > 0`;
/** The keepalives free the lock of a host that has vanished. */
const lockText = `SELECT set_config('tcp_keepalives_idle', '5', false), set_config('tcp_keepalives_interval', '2', false),
  set_config('tcp_keepalives_count', '3', false) WHERE pg_try_advisory_lock(${lockKey})`;

export interface ProcessLeaseOptions {
  /** Maximum wait for a live holder that does not drain. */
  waitMs: number;
  /** Aborted when the application begins to drain. */
  draining: AbortSignal;
  /** Called when another process has the lease. */
  onRefused: (error: LtsError) => void;
}

type Options = ProcessLeaseOptions & Pick<ConnectionOptions, 'url' | 'who' | 'pooled'> & { clock: Clock };
type StoredLease = { revision: number; leaseMs: number; isDraining: boolean | null };

export class ProcessLease {
  readonly #options: Options;
  readonly #holder = randomUUID();
  #connection: Connection | undefined;
  #lock: 'pooled' | 'missing' | 'held' = 'missing';
  #taken: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isReleased = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /**
   * Takes the lease and keeps it until release(). Rejects with STORE_LOCKED, or with the error of the connection.
   *
   * @param create makes the schema if it has no catalog
   */
  take(create: () => Promise<unknown>): Promise<void> {
    return (this.#taken ??= this.#acquire(create).then(
      () => this.#renew(),
      (cause: unknown) => {
        this.#connection?.destroy(cause);
        const error = cause instanceof LtsError ? cause : failureOf(serverName(this.#options.url), cause, false);
        if (error.reason === 'STORE_LOCKED' && !(error instanceof PgFailure)) this.#options.onRefused(error);
        else this.#taken = undefined;
        throw error;
      },
    ));
  }

  async release(): Promise<void> {
    this.#isReleased = true;
    this.#timer?.cancel();
    const deleted = Promise.resolve(this.#connection?.query(releaseText, [this.#holder]));
    await withDeadline(deleted, releaseTimeoutMs, 'ending the lease', this.#options.clock).catch(() => undefined);
    await this.#connection?.close();
  }

  async #acquire(create: () => Promise<unknown>): Promise<void> {
    const { url, waitMs, clock } = this.#options;
    await this.#connect();
    let [waitedMs, stillMs, seen] = [0, 0, -1];
    for (;;) {
      const { hasCatalog, isLocked } = (await this.#row<{ hasCatalog: boolean; isLocked: boolean }>(lookText)) ?? {};
      if (!hasCatalog && !isLocked) {
        // Another process may be creating it too.
        await create().catch((error: PgFailure) => (error.kind === 'busy' ? undefined : Promise.reject(error)));
        continue;
      }
      const { revision = 0, leaseMs = 0, isDraining } = (hasCatalog && (await this.#row<StoredLease>(readText))) || {};
      const isRenewed = seen >= 0 && revision > seen;
      [stillMs, seen] = [revision === seen ? stillMs + pollMs : 0, revision];
      if (!isLocked && stillMs >= leaseMs && (await this.#write(revision))) return;
      waitedMs = isDraining && stillMs < answerTimeoutMs ? 0 : waitedMs + pollMs;
      // A holder tells of its drain with its next renewal.
      if ((isLocked || isRenewed) && waitedMs > Math.max(waitMs, 2 * renewEveryMs))
        throw new LtsError(
          'STORE_LOCKED',
          `the scheduler of another process holds store ${serverName(url)}; end that process first, or start all with the option replicas: true`,
        );
      await clock.sleep(pollMs);
    }
  }

  async #connect(): Promise<void> {
    const { url, who, pooled, clock } = this.#options;
    const options = { url, who, pooled, what: 'lock', statementTimeoutMs: 0 };
    this.#connection = await Connection.make(options, clock, async (connection) => {
      await requireWritable(connection);
      this.#lock = pooled || (await connection.isPooled()) ? 'pooled' : 'missing';
    });
  }

  /** Writes the lease over this revision, or over any. Returns whether it has. */
  async #write(revision: number | null): Promise<boolean> {
    const leaseMs = this.#lock === 'pooled' ? pooledLeaseMs : directLeaseMs;
    const body = JSON.stringify({ holder: this.#holder, leaseMs, isDraining: this.#options.draining.aborted });
    return (await this.#row(writeText, [body, revision])) !== undefined;
  }

  async #renew(): Promise<void> {
    try {
      if (this.#connection?.isLost) await this.#connect();
      if (this.#lock === 'missing' && (await this.#row(lockText))) this.#lock = 'held';
      await this.#write(null);
    } catch (error) {
      // The other connections of the store report an outage.
      this.#connection?.destroy(error);
    }
    if (!this.#isReleased)
      this.#timer = this.#options.clock.after(renewEveryMs, () => void this.#renew(), { unref: true });
  }

  async #row<R extends pg.QueryResultRow>(text: string, values?: unknown[]): Promise<R | undefined> {
    if (this.#isReleased) throw new Error('the store is closed');
    const answer = Promise.resolve(this.#connection?.query<R>(text, values));
    return (await withDeadline(answer, answerTimeoutMs, 'the lease of the store', this.#options.clock))?.rows[0];
  }
}
