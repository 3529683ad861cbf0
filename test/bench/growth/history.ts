import Database from 'better-sqlite3';
import pg from 'pg';
import { createPostgresStore } from '../../../services/job-tracker/store/postgres/postgres-store.ts';
import { createSqliteStore } from '../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { systemClock } from '../../../shared/time/clock.ts';

/** Number of runs that one statement inserts. */
const atOnce = 100_000;
/** All runs arrived within the last hour, so they are where a running tracker has the newest ones. */
const spanMs = 3_600_000;

/** The job of every run: 160 bytes, in hexadecimal. */
const job = encodeJob({ payload: Buffer.alloc(157, 'Payload ') }).toString('hex');

/** Contents of every history, whatever its size, so that queries have the same answers. */
export const history = {
  groups: 9,
  types: 10,
  workers: 20,
  /** Runs of the group `quiet`, of the type `rare`, with the state FAILED, and of the task `again`. */
  few: 50,
  /** Prefix of the tasks of all other runs. */
  task: 'order-',
  again: 'again',
} as const;

/** In what histories differ besides their length. */
interface Shape {
  /** Gap between the numbers of runs, as if most of a longer history were gone. */
  apart?: number;
  /** Number of runs with the state FAILED. */
  failed?: number;
}

/** Writes this many ended runs straight into the tables of a new store. Returns what opens it. */
export async function grownSqlite(
  file: string,
  runs: number,
  { apart = 1, failed = history.few }: Shape = {},
): Promise<() => QueueStore> {
  const connect = (): QueueStore => createSqliteStore({ file, cluster: 'bench', partitions: 1 });
  await makeSchema(connect());
  const db = new Database(file);
  db.pragma('synchronous = OFF');
  db.exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${history.workers})
      INSERT INTO worker (worker_id, node_id, incarnation, used_at) SELECT i, 'worker-' || i, 'i', ${systemClock.now()} FROM n;
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${history.groups})
      INSERT INTO node_group (group_id, name, part) SELECT i, 'group-' || i, 0 FROM n UNION ALL SELECT i + 1, 'quiet', 0 FROM n WHERE i = ${history.groups}`);
  const from = systemClock.now() - spanMs;
  const at = `CAST(${from} + s * ${spanMs / runs} AS INTEGER)`;
  const numbers =
    'WITH RECURSIVE n(s) AS (SELECT CAST(@first AS INTEGER) UNION ALL SELECT s + 1 FROM n WHERE s < @last)';
  const [group, type, state, task] = columns(runs, failed);
  const instance =
    db.prepare(`${numbers} INSERT INTO instance (seq, id, group_id, task_id, type, priority, due_at, created_at, answer, job)
    SELECT s * ${apart}, unhex(printf('%012x7000a', ${at}) || substr(hex(randomblob(8)), 2)), ${group}, ${task}, ${type}, 100, ${at}, ${at}, 0, x'${job}' FROM n`);
  const ended =
    db.prepare(`${numbers} INSERT INTO ended (seq, state, ended_at, attempts, retry_times, lost_times, message, fence, worker_id, assigned_at, started_at, outcome, truncated)
    SELECT s * ${apart}, ${state}, ${at} + 50, 1, 0, 0, 'done ' || s, s, 1 + s % ${history.workers}, ${at} + 1, ${at} + 10, 1, 0 FROM n`);
  for (let first = 1; first <= runs; first += atOnce) {
    const range = { first, last: Math.min(runs, first + atOnce - 1) };
    db.transaction(() => [instance, ended].forEach((rows) => rows.run(range)))();
    db.pragma('wal_checkpoint(TRUNCATE)');
  }
  db.prepare('UPDATE counter SET last_seq = ?').run(runs * apart);
  db.close();
  return connect;
}

/** Does the same in an empty PostgreSQL database. */
export async function grownPostgres(
  url: string,
  runs: number,
  { apart = 1, failed = history.few }: Shape = {},
): Promise<() => QueueStore> {
  const connect = (): QueueStore => createPostgresStore({ url, cluster: 'bench', partitions: 1 });
  await makeSchema(connect());
  const db = new pg.Client({ connectionString: url });
  await db.connect();
  const run = (text: string): Promise<unknown> => db.query(text);
  await run('SET synchronous_commit = off');
  // Disables triggers, since these rows are not from a commit.
  await run('SET session_replication_role = replica');
  await run(
    `INSERT INTO lts.worker (node_id, incarnation, used_at) SELECT 'worker-' || i, 'i', ${systemClock.now()} FROM generate_series(1, ${history.workers}) i`,
  );
  await run(
    `INSERT INTO lts.node_group (name, part) SELECT 'group-' || i, 0 FROM generate_series(1, ${history.groups}) i`,
  );
  await run(`INSERT INTO lts.node_group (name, part) VALUES ('quiet', 0)`);
  const from = systemClock.now() - spanMs;
  const [group, type, state, task] = columns(runs, failed);
  for (let first = 1; first <= runs; first += atOnce) {
    const numbers = `generate_series(${first}::bigint, ${Math.min(runs, first + atOnce - 1)}) s, LATERAL (SELECT (${from} + s * ${spanMs / runs}::float8)::bigint AS at) t,
      LATERAL (SELECT (substr(lts.least_id(at)::text, 1, 14) || '7000-a000-' || lpad(to_hex(s), 12, '0'))::uuid AS id) i`;
    await run(`INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, answer, task_id, type, job)
      SELECT s * ${apart}, at, at, id, ${group}, 100, 0, ${task}, ${type}, decode('${job}', 'hex') FROM ${numbers}`);
    await run(`INSERT INTO lts.ended (seq, ended_at, id, state, outcome, truncated, attempts, retry_times, lost_times, worker_id, fence, assigned_at, started_at, message)
      SELECT s, at + 50, id, ${state}, 1, false, 1, 0, 0, 1 + s % ${history.workers}, s, at + 1, at + 10, 'done ' || s FROM ${numbers}`);
  }
  await run(`SELECT setval('lts.seq', ${runs * apart})`);
  await run('VACUUM ANALYZE');
  await db.end();
  return connect;
}

/** Indexes all arrivals for searches, as a tracker does every second. */
export async function indexAll(store: QueueStore, runs: number): Promise<void> {
  for (let calls = 0; calls < runs / 40_000 + 10; calls++) await store.indexArrivals();
}

async function makeSchema(store: QueueStore): Promise<void> {
  await store.open();
  await store.close();
}

/** Group, type, state and task of the run with the number `s`. The few rare ones are spread over the whole history. */
function columns(runs: number, failed: number): [group: string, type: string, state: string, task: string] {
  const one = (rare: string, rest: string, offset: number, few: number = history.few): string =>
    `CASE WHEN s % ${Math.floor(runs / few)} = ${offset} THEN ${rare} ELSE ${rest} END`;
  return [
    one(String(history.groups + 1), `1 + s % ${history.groups}`, 1),
    one("'rare'", `'type-' || (s % ${history.types})`, 2),
    one('6', '5', 3, failed),
    one(`'${history.again}'`, `'${history.task}' || s`, 4),
  ];
}
