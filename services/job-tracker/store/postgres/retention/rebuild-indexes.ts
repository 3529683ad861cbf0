import type { Connection } from '../connections/connection.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import type { OnConnection } from './purge.ts';

/** Size that an index reaches between two vacuums under full load. */
const defaultSpareBytes = 128 * 1024 * 1024;
/** Assumed size of an entry, several times the usual one. */
const bytesPerEntry = 256;

interface QueueIndex {
  /** Name with its schema, quoted for SQL. */
  name: string;
  bytes: number;
  entries: number;
  /** Whether an interrupted rebuild has left it behind. */
  isLeftover: boolean;
}

/** Finds nothing while an index is being built, and on PostgreSQL before 14.4, whose concurrent builds can miss rows. */
const indexesSql = `SELECT format('lts.%I', c.relname) AS name, pg_relation_size(c.oid) AS bytes, greatest(c.reltuples, 0)::bigint AS entries,
    NOT i.indisvalid AND c.relname ~ '_cc(new|old)[0-9]*$' AS "isLeftover"
  FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
  WHERE i.indrelid IN ('lts.live'::regclass, 'lts.feedback'::regclass, 'lts.limit_key'::regclass) AND current_setting('server_version_num')::int >= 140004
    AND NOT EXISTS (SELECT 1 FROM pg_stat_progress_create_index WHERE datname = current_database())
  ORDER BY "isLeftover" DESC`;

/**
 * Rebuilds bloated indexes of the queues while commits continue. Vacuum frees only index pages that are empty, so each job
 * or result that stays among quick ones keeps a page of every index.
 */
export class IndexRebuilds {
  readonly #background: RunStatement;
  readonly #onConnection: OnConnection;
  readonly #spareBytes: number;
  /** Sizes after the last rebuild. An index with very long keys is large without being bloated. */
  readonly #rebuiltBytes = new Map<string, number>();
  #connection: Connection | undefined;
  #isClosed = false;

  constructor(background: RunStatement, onConnection: OnConnection, spareBytes = defaultSpareBytes) {
    this.#background = background;
    this.#onConnection = onConnection;
    this.#spareBytes = spareBytes;
  }

  async run(): Promise<void> {
    const { rows } = await this.#background<QueueIndex>(indexesSql);
    const due = rows.filter((index) => index.isLeftover || this.#isBloated(index));
    if (due.length === 0) return;
    try {
      await this.#onConnection((connection) => this.#repair(connection, due));
    } catch (error) {
      if (!this.#isClosed) throw error;
    } finally {
      this.#connection = undefined;
    }
  }

  /** Interrupts a rebuild, which may be waiting for a long transaction of somebody else. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.destroy(new Error('the store is closed'));
  }

  #isBloated({ name, bytes, entries }: QueueIndex): boolean {
    return bytes > this.#spareBytes + Math.max(entries * bytesPerEntry, 2 * (this.#rebuiltBytes.get(name) ?? 0));
  }

  async #repair(connection: Connection, indexes: readonly QueueIndex[]): Promise<void> {
    if (this.#isClosed) return;
    this.#connection = connection;
    for (const { name, isLeftover } of indexes) {
      if (isLeftover) {
        await connection.query(`DROP INDEX CONCURRENTLY IF EXISTS ${name}`, undefined);
        continue;
      }
      await connection.query(`REINDEX INDEX CONCURRENTLY ${name}`, undefined);
      const { rows } = await connection.query<{ bytes: number }>('SELECT pg_relation_size($1) AS bytes', [name]);
      this.#rebuiltBytes.set(name, rows[0]?.bytes ?? 0);
    }
  }
}
