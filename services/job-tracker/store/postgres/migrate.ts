import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../../shared/package-root.ts';
import type { Connection } from './connections/connection.ts';
import { functionSet, type FunctionSet, installFunctions } from './function-sets.ts';
import { PgFailure } from './pg-errors.ts';
import { refuseOldTrackersIn } from './registry/old-trackers.ts';

/** One numbered file of the schema. */
export interface Migration {
  version: number;
  name: string;
  sql: string;
  /** Whether the file removes something that an older release needs. Its first line is then `-- contracting`. */
  contracting: boolean;
}

/** Result of a migration. */
export interface Migrated {
  /** Names of the files that ran now. */
  ran: string[];
  /** Names of the contracting files that wait for `lts store migrate`. */
  left: string[];
}

/** Key of the advisory lock under which one process at a time changes the schema: "lts" as a number. */
const lockKey = 0x6c7473;
/** Maximum time that a change of the schema waits for a table, since every commit waits behind it. */
const lockTimeoutMs = 2_000;
/** SQLSTATE of a deadlock. */
const deadlockState = '40P01';
const maxRepeats = 5;

/** Reads the migrations of a folder, in order. */
export function readMigrations(folder: string): Migration[] {
  return readdirSync(folder)
    .filter((name) => /^\d{4}_\w+\.sql$/.test(name))
    .toSorted()
    .map((name) => {
      const sql = readFileSync(join(folder, name), 'utf8');
      return { version: Number(name.slice(0, 4)), name, sql, contracting: sql.startsWith('-- contracting') };
    });
}

/** The migrations of this release. */
export const migrations: readonly Migration[] = readMigrations(
  join(packageRoot, 'services/job-tracker/store/postgres/migrations'),
);

/**
 * Runs `work` in a transaction that alone may change the schema. `work` locks tables in the order of the files, reads
 * of running trackers in another one, so a deadlock can happen; `work` then runs again.
 */
export async function alone<T>(connection: Connection, work: () => Promise<T>): Promise<T> {
  for (let repeats = 0; ; repeats++) {
    try {
      return await inTransaction(connection, work);
    } catch (error) {
      if (connection.isLost || repeats === maxRepeats || (error as { code?: unknown }).code !== deadlockState)
        throw error;
    }
  }
}

async function inTransaction<T>(connection: Connection, work: () => Promise<T>): Promise<T> {
  await connection.query('BEGIN', undefined);
  try {
    // The wait for another process's migration delays no commit, so only the caller's deadline limits it.
    await connection.query('SELECT pg_advisory_xact_lock($1)', [lockKey]);
    await connection.query(`SET LOCAL lock_timeout = ${lockTimeoutMs}`, undefined);
    const result = await work();
    await connection.query('COMMIT', undefined);
    return result;
  } catch (error) {
    if (!connection.isLost) await connection.query('ROLLBACK', undefined).catch(() => undefined);
    throw error;
  }
}

/**
 * Returns the versions that the schema has, or undefined when there is no store yet. Throws STORE_FOREIGN and
 * STORE_NEWER.
 */
export async function presentVersions(
  connection: Connection,
  server: string,
  known: readonly Migration[],
): Promise<ReadonlySet<number> | undefined> {
  const { rows: found } = await connection.query<{ schema: boolean; tables: boolean; ours: boolean }>(
    `SELECT to_regnamespace('lts') IS NOT NULL AS schema, EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = to_regnamespace('lts')) AS tables,
       to_regclass('lts.migration') IS NOT NULL AS ours`,
    undefined,
  );
  const { tables = false, ours = false } = found[0] ?? {};
  if (!tables) return undefined;
  if (!ours) {
    throw refusal(
      'STORE_FOREIGN',
      `${server} has a schema lts that does not belong to LTS (it has no table lts.migration); name another database`,
    );
  }
  const { rows } = await connection.query<{ version: number }>('SELECT version FROM lts.migration', undefined);
  const present = new Set(rows.map(({ version }) => version));
  const latest = known.at(-1)?.version ?? 0;
  const newest = Math.max(0, ...present);
  if (newest > latest)
    throw refusal(
      'STORE_NEWER',
      `store ${server} has schema ${newest}, but this release supports only schemas up to ${latest}; run the newer release`,
    );
  return present;
}

/** Upgrades the schema, then its functions. Contracting files run only on request. Runs inside `alone`. */
export async function migrate(
  connection: Connection,
  server: string,
  known: readonly Migration[],
  contract: boolean,
  functions: FunctionSet = functionSet,
): Promise<Migrated> {
  const present = await presentVersions(connection, server, known);
  if (present === undefined) await makeSchema(connection);
  const missing = known.filter(({ version }) => present?.has(version) !== true);
  // No tracker of an older release uses a new store, so every file runs.
  const due = missing.filter(({ contracting }) => contract || !contracting || present === undefined);
  if (present !== undefined && due.length > 0) await refuseOldTrackersIn(connection, Math.max(...present));
  // Commits lock their rows of this table before the queues, so they wait here and cannot deadlock with the files.
  if (present !== undefined && due.length > 0)
    await connection.query('LOCK lts.ownership IN EXCLUSIVE MODE', undefined);
  for (const { version, name, sql } of due) {
    await connection.query(sql, undefined);
    await connection.query('INSERT INTO lts.migration (version, name) VALUES ($1, $2)', [version, name]);
  }
  await installFunctions(connection, functions);
  return {
    ran: due.map(({ name }) => name),
    left: missing.filter((each) => !due.includes(each)).map(({ name }) => name),
  };
}

/** Somebody with more rights may have created the empty schema before. */
async function makeSchema(connection: Connection): Promise<void> {
  await connection.query(
    `DO $$ BEGIN IF to_regnamespace('lts') IS NULL THEN CREATE SCHEMA lts; END IF; END $$;
     CREATE TABLE lts.migration (version integer PRIMARY KEY, name text NOT NULL, ran_at timestamptz NOT NULL DEFAULT clock_timestamp())`,
    undefined,
  );
}

function refusal(reason: 'STORE_FOREIGN' | 'STORE_NEWER', message: string): PgFailure {
  return new PgFailure(reason, message, { rolledBack: true, kind: 'other' });
}
