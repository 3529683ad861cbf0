import { existsSync } from 'node:fs';
import type { CopiedTable } from './copied-table.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { idFromBytes } from '../../../../shared/ids.ts';
import { partitionOf } from '../../../../shared/partition.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { policyOf } from '../common/policy-text.ts';
import { demandColumn } from '../demand.ts';
import type { Connection } from '../postgres/connections/connection.ts';
import { findProblems } from '../postgres/invariants.ts';
import { onConnection, openStore, type Wanted as WantedPostgres } from '../postgres/open.ts';
import { replaceRegistry } from '../postgres/registry/stored-registry.ts';
import { openForReading, openForWriting } from '../sqlite/database.ts';
import { LockWait } from '../sqlite/lock-wait.ts';
import { copiedTables } from './copied-tables.ts';

type Database = ReturnType<typeof openForReading>;

/** Maximum number of rows in one statement, and approximate maximum size of their values. */
const maxRows = 2_000;
const maxBytes = 8 * 1024 * 1024;
/** Owed results are numbered in steps of one commit. See postgres/functions/commit/commit.sql. */
const owedPerCommit = 8_192;
/** Deadline of the copy, because a large history takes long. */
const timeoutMs = 24 * 3_600_000;

/** The store to be copied. Nobody else may work on it. */
export interface Source {
  file: string;
  cluster: string;
  /** Maximum wait for a lock of another process, in milliseconds. */
  lockWaitMs: number;
}

/** The database that gets the copy. */
export interface Target {
  url: string;
  pooled: boolean;
  wanted: WantedPostgres;
}

/** Number of copied rows by table. */
export type Copied = Readonly<Record<string, number>>;

/**
 * Copies an SQLite store into an empty PostgreSQL under the same id, so that the cluster continues with it. The copy
 * appears in one step, and the source is marked before, so trackers can never work on both. If the command is killed or
 * does not know its outcome, running it again completes it.
 */
export async function copyStore(source: Source, target: Target, clock: Clock): Promise<Copied> {
  const db = openSource(source);
  try {
    refuseUnfinished(db, source.file);
    return await copy(db, source.file, target, clock);
  } finally {
    db.close();
  }
}

/** Opens the source and updates it to the schema of this release. */
function openSource({ file, cluster, lockWaitMs }: Source): Database {
  if (!existsSync(file)) throw new LtsError('NOT_FOUND', `there is no store ${file}; check --data-dir`);
  const reading = openForReading(file);
  const partitions = reading.prepare<[], number>('SELECT partitions FROM meta').pluck().get() ?? 1;
  reading.close();
  return openForWriting(
    { file, cluster, partitions, evenCopied: true },
    new LockWait(file, lockWaitMs, () => undefined),
  ).db;
}

function copy(db: Database, file: string, target: Target, clock: Clock): Promise<Copied> {
  const meta = db
    .prepare<[], { storeId: string; before: string | null }>(
      'SELECT store_id AS storeId, copied_to AS before FROM meta',
    )
    .get();
  const { storeId = '', before = null } = meta ?? {};
  const options = { url: target.url, pooled: target.pooled, what: 'copy', who: String(process.pid) };
  return onConnection(
    options,
    clock,
    async (connection, server) => {
      const { identity } = await openStore(connection, server, target.wanted);
      if (identity.storeId === storeId) {
        markCopied(db, server);
        return countRows(connection);
      }
      if (before !== null && before !== server)
        throw new LtsError(
          'CONFIG_INVALID',
          `${file} was copied to ${before}; to copy it elsewhere, run lts store adopt before`,
        );
      await refuseUsed(connection, server);
      markCopied(db, server);
      try {
        await connection.query('BEGIN', undefined);
        const copied: Record<string, number> = {};
        // A tracker that has run on the empty database has left its key, and maybe statistics.
        for (const name of ['login_key', 'run_count', 'counted', 'release'])
          await connection.query(`DELETE FROM lts.${name}`, undefined);
        await replaceRegistry(connection, null);
        for (const table of copiedTables)
          copied[table.name] = await copyTable(db, connection, table, identity.partitions);
        await setNumbers(db, connection, storeId);
        const problems = await findProblems(connection);
        if (problems.length > 0)
          throw new LtsError(
            'STORE_DAMAGED',
            `the copy of ${file} would not be whole: ${problems.slice(0, 5).join('; ')}`,
          );
        await connection.query('COMMIT', undefined);
        return copied;
      } catch (error) {
        // If the connection was lost, the commit may have succeeded. The mark stays, and the next call finds out.
        if (!connection.isLost) {
          await connection.query('ROLLBACK', undefined);
          markCopied(db, null);
        }
        throw error;
      }
    },
    timeoutMs,
  );
}

/** Marks the source as copied, so that no tracker opens it. */
function markCopied(db: Database, server: string | null): void {
  db.prepare('UPDATE meta SET copied_to = ?').run(server);
}

/** Refuses a store with running jobs or unfinished cancels, because only a tracker can end them. */
function refuseUnfinished(db: Database, file: string): void {
  const count = (table: string): number => db.prepare<[], number>(`SELECT count(*) FROM ${table}`).pluck().get() ?? 0;
  const executing = count('executing');
  if (executing > 0)
    throw new LtsError(
      'STORE_LOCKED',
      `${counted(executing, 'job')} of ${file} ${executing === 1 ? 'is' : 'are'} with workers; start the tracker again, drain it with "lts node drain", and stop it when nothing runs any more`,
    );
  if (count('left_runs') > 0)
    throw new LtsError(
      'STORE_LOCKED',
      `very many runs in ${file} are still being cancelled; start the tracker again, and wait until "lts job list" shows none of them`,
    );
}

/** Refuses a database that was already used, because two histories cannot be joined. */
async function refuseUsed(connection: Connection, server: string): Promise<void> {
  const { rows } = await connection.query<{ used: boolean; owner: string | null }>(
    `SELECT EXISTS (SELECT 1 FROM lts.node_group) OR EXISTS (SELECT 1 FROM lts.instance)
         OR EXISTS (SELECT 1 FROM lts.login_user) AS used,
       (SELECT min(node_id) FROM lts.ownership WHERE node_id IS NOT NULL) AS owner`,
    undefined,
  );
  const { used = false, owner = null } = rows[0] ?? {};
  if (owner !== null)
    throw new LtsError('STORE_LOCKED', `tracker ${owner} uses store ${server}; stop it before the copy begins`);
  if (used)
    throw new LtsError(
      'CONFIG_INVALID',
      `store ${server} has jobs of its own, or people who log in; name an empty database`,
    );
}

async function copyTable(
  db: Database,
  connection: Connection,
  { name, columns, select }: CopiedTable,
  partitions: number,
): Promise<number> {
  db.function('uuid', { deterministic: true }, (id) => (id === null ? null : idFromBytes(id as Buffer)));
  db.function('part_of', { deterministic: true }, (group) => partitionOf(String(group), partitions));
  db.function('erased_of', (text) => (policyOf(text as string | null).erased ? 1 : 0));
  db.function('limit_key_of', (text) => policyOf(text as string | null).limitKey ?? null);
  db.function('demand_of', (text) => demandColumn(policyOf(text as string | null)) ?? null);
  db.function('start_within_of', (text) => policyOf(text as string | null).startWithinMs ?? null);
  const names = columns.map(([column]) => column).join(', ');
  const text = `INSERT INTO lts.${name} (${names}) OVERRIDING SYSTEM VALUE
    SELECT ${columns.map(([column, , stored]) => stored ?? column).join(', ')}
    FROM unnest(${columns.map(([, type], i) => `$${i + 1}::${type}[]`).join(', ')}) AS v(${names})`;
  let count = 0;
  let bytes = 0;
  let values = columns.map((): unknown[] => []);
  const send = async (): Promise<void> => {
    await connection.query(text, values);
    values = columns.map((): unknown[] => []);
    bytes = 0;
  };
  for (const row of db.prepare<[], unknown[]>(select).raw().iterate()) {
    row.forEach((value, i) => {
      values[i]?.push(value);
      if (Buffer.isBuffer(value) || typeof value === 'string') bytes += value.length;
    });
    count++;
    if (values[0]?.length === maxRows || bytes > maxBytes) await send();
  }
  if ((values[0]?.length ?? 0) > 0) await send();
  return count;
}

/** Continues the numbers of the source, and raises the epochs so that workers and clients follow. */
async function setNumbers(db: Database, connection: Connection, storeId: string): Promise<void> {
  const counter = db
    .prepare<[], { lastSeq: number; lastOwed: number; knownSince: number; epoch: number; sched: number }>(
      `SELECT last_seq AS lastSeq, last_owed AS lastOwed, known_since AS knownSince, (SELECT max(epoch) FROM ownership) AS epoch,
         (SELECT coalesce(max(sched), 0) FROM schedule) AS sched FROM counter`,
    )
    .get();
  const { lastSeq = 0, lastOwed = 0, knownSince = 0, epoch = 0, sched = 0 } = counter ?? {};
  const run = (text: string, values?: unknown[]): Promise<unknown> => connection.query(text, values);
  await run(`SELECT setval('lts.seq', $1), setval('lts.commits', $2), setval('lts.sched', $3)`, [
    lastSeq + 1,
    Math.ceil(lastOwed / owedPerCommit) + 1,
    sched + 1,
  ]);
  for (const [table, column] of [
    ['node_group', 'group_id'],
    ['client_group', 'client_id'],
    ['worker', 'worker_id'],
    ['counted', 'counted_id'],
  ])
    await run(
      `SELECT setval(pg_get_serial_sequence('lts.${table}', '${column}'), (SELECT coalesce(max(${column}), 0) + 1 FROM lts.${table}), false)`,
    );
  await run('UPDATE lts.ownership SET epoch = greatest(epoch, $1::bigint)', [epoch]);
  await run('UPDATE lts.meta SET store_id = $1, known_since = $2', [storeId, knownSince]);
}

/** Counts the rows of a copy that was made earlier. */
async function countRows(connection: Connection): Promise<Copied> {
  const counts: Record<string, number> = {};
  for (const { name } of copiedTables) {
    const { rows } = await connection.query<{ count: number }>(`SELECT count(*) AS count FROM lts.${name}`, undefined);
    counts[name] = Number(rows[0]?.count);
  }
  return counts;
}
