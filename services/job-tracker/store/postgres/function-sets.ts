/**
 * Installs the functions that run in the server. Each release has a set of its own, so it can change them freely while
 * trackers of the previous release still call theirs. The files of functions/ write `own.` before the functions and types
 * of the set, which becomes a prefix such as `lts.r0_25_3fa9c1d0_`. The prefix has a hash of the texts, so an installed set
 * never changes. It is not a schema, because a role that only owns the schema lts cannot create another one.
 *
 * The functions of functions/shared/ belong to triggers, or keep up tables for the trackers of all releases. The newest
 * release replaces them in place, so they keep their arguments and results, and never call a function of a set.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { packageRoot } from '../../../../shared/package-root.ts';
import { version } from '../../../../shared/version.ts';
import type { Connection } from './connections/connection.ts';
import { fillCodes } from './sql-codes.ts';

/** The statements that create the functions of one release. */
export interface FunctionSet {
  release: string;
  /** The types and functions whose names begin with `own.`. */
  ownSql: string;
  sharedSql: string;
}

const folder = join(packageRoot, 'services/job-tracker/store/postgres/functions');
const typesFile = join(folder, 'types.sql');

/** Paths of the SQL files, one for each function, sorted by the function's name. */
export const functionFiles: readonly string[] = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.sql'))
  .toSorted((a, b) => (basename(a) < basename(b) ? -1 : 1))
  .map((name) => join(folder, name))
  .filter((file) => file !== typesFile);

export const isShared = (file: string): boolean => file.startsWith(join(folder, 'shared'));

const sqlOf = (files: readonly string[]): string =>
  files.map((file) => fillCodes(readFileSync(file, 'utf8'), file)).join('\n');

/** The functions of this release. */
export const functionSet: FunctionSet = {
  release: version,
  ownSql: sqlOf([typesFile, ...functionFiles.filter((file) => !isShared(file))]),
  sharedSql: sqlOf(functionFiles.filter(isShared)),
};

/** The prefix of this release's functions, for statements such as `SELECT ${own}release($1, $2)`. */
export const own: string = prefixOf(functionSet);

export function prefixOf({ release, ownSql }: FunctionSet): string {
  const [major, minor] = release.split('.');
  return `lts.r${major}_${minor}_${hashOf(ownSql).slice(0, 8)}_`;
}

/** Whether the store has this set, and its shared functions or newer ones. */
export async function hasFunctions(connection: Connection, set: FunctionSet): Promise<boolean> {
  return (await hasOwnFunctions(connection, set)) && (await hasSharedFunctions(connection, set));
}

/** Installs the functions that the store lacks. Runs inside `alone`, since two sessions cannot do that at the same time. */
export async function installFunctions(connection: Connection, set: FunctionSet): Promise<void> {
  // Functions may call others that are created after them.
  await connection.query('SET LOCAL check_function_bodies = off', undefined);
  if (!(await hasSharedFunctions(connection, set))) {
    await connection.query(set.sharedSql, undefined);
    await connection.query(
      'INSERT INTO lts.function_texts (release, hash) VALUES ($1, $2) ON CONFLICT (one) DO UPDATE SET release = excluded.release, hash = excluded.hash',
      [set.release, hashOf(set.sharedSql)],
    );
  }
  if (await hasOwnFunctions(connection, set)) return;
  await connection.query(set.ownSql.replaceAll(/\bown\.(?=\w)/g, prefixOf(set)), undefined);
  await dropOldSets(connection, set.release);
}

async function hasOwnFunctions(connection: Connection, set: FunctionSet): Promise<boolean> {
  const { rows } = await connection.query('SELECT WHERE to_regproc($1) IS NOT NULL', [`${prefixOf(set)}commit`]);
  return rows.length > 0;
}

async function hasSharedFunctions(connection: Connection, { release, sharedSql }: FunctionSet): Promise<boolean> {
  const { rows } = await connection.query<{ release: string; hash: string }>(
    'SELECT release, hash FROM lts.function_texts',
    undefined,
  );
  return rows.some((stored) => stored.hash === hashOf(sharedSql) || isBefore(release, stored.release));
}

/** Lists the functions and types of the sets that are older than the last one before the release $1.$2. */
const oldObjectsText = `WITH object AS (
    SELECT 'FUNCTION' AS kind, oid::regprocedure::text AS signature, proname AS name FROM pg_proc WHERE pronamespace = 'lts'::regnamespace
    UNION ALL SELECT 'TYPE', oid::regtype::text, typname FROM pg_type WHERE typnamespace = 'lts'::regnamespace
  ), of_sets AS (SELECT kind, signature, regexp_match(name, '^r([0-9]+)_([0-9]+)_[0-9a-f]{8}_')::int[] AS release FROM object)
  SELECT kind, string_agg(signature, ', ') AS signatures FROM of_sets
  WHERE release < (SELECT max(release) FROM of_sets WHERE release < ARRAY[$1::int, $2::int])
  GROUP BY kind ORDER BY kind`;

/** Drops the sets that no tracker can use beside this release. */
async function dropOldSets(connection: Connection, release: string): Promise<void> {
  const [major, minor] = release.split('.');
  const { rows } = await connection.query<{ kind: string; signatures: string }>(oldObjectsText, [major, minor]);
  for (const { kind, signatures } of rows) await connection.query(`DROP ${kind} ${signatures}`, undefined);
}

/** Ignores the kind of line ends, so that the functions of a checkout with CRLF count as the same. */
function hashOf(sql: string): string {
  return createHash('sha256').update(sql.replaceAll('\r\n', '\n')).digest('hex');
}

/** Compares only the numbers, so a release replaces its own previews. */
function isBefore(release: string, other: string): boolean {
  const [numbers = '', others = ''] = [release, other].map((each) => each.replace(/[-+].*/, ''));
  return numbers.localeCompare(others, 'en', { numeric: true }) < 0;
}
