import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { expect, it } from 'vitest';
import { isChosen } from '../../../services/job-tracker/store/group-choice.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import type { InstanceFilter, InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import { InstanceReads as PostgresReads } from '../../../services/job-tracker/store/postgres/reads/instance-reads.ts';
import { onConnection } from '../../../services/job-tracker/store/postgres/open.ts';
import { InstanceReads as SqliteReads } from '../../../services/job-tracker/store/sqlite/reads/instance-reads.ts';
import { OwnerReads } from '../../../services/job-tracker/store/sqlite/reads/owner-reads.ts';
import { RunSearch } from '../../../services/job-tracker/store/sqlite/search/run-search.ts';
import { prepareWriterSql } from '../../../services/job-tracker/store/sqlite/commit/writer-sql.ts';
import type { WriterState } from '../../../services/job-tracker/store/sqlite/commit/writer-state.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { grownPostgres, grownSqlite, history, indexAll } from '../../bench/growth/history.ts';
import { type Asked, combinedFilters, queries } from '../../bench/growth/queries.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { own } from '../../../services/job-tracker/store/postgres/function-sets.ts';

/**
 * Sizes of the histories, a hundredth of those of `npm run bench -- --scenario growth`. This test counts pages, whose
 * number does not depend on the load of the machine.
 */
const sizes = [10_000, 100_000] as const;
/** Gap between the numbers of runs, which is so large that chapters are indexed, too: see blocks.ts. */
const apart = 10;
/** Allowed difference in pages, since each of the found runs may be on pages of its own. */
const spread = 1_000;

type Seen = [name: string, pages: number][];

async function noted(runs: number, connect: () => QueueStore): Promise<void> {
  const store = connect();
  await store.open();
  await indexAll(store, runs);
  if (runs === sizes[0]) await expectAllFound(store, runs);
  await store.close();
}

/** Compares each combination of filters with a check of each run. The pages are short, so searches pass over blocks. */
async function expectAllFound(store: Asked, runs: number): Promise<void> {
  const all = await newest(store, {}, runs);
  expect(all).toHaveLength(runs);
  for (const filter of combinedFilters()) {
    const { states, nodeGroup = '', type, worker, from = 0, until = Infinity } = filter;
    const fitting = all
      .filter((run) => (states?.includes(run.state) ?? true) && run.endedAt >= from && run.endedAt < until)
      .filter((run) => (type ?? run.type) === run.type && isChosen(run.nodeGroup, nodeGroup))
      .filter(({ seq }) => worker === undefined || worker === `worker-${1 + ((seq / apart) % history.workers)}`);
    const found = await newest(store, filter, 300);
    expect([filter, found.map(({ seq }) => seq)]).toEqual([filter, fitting.slice(0, 300).map(({ seq }) => seq)]);
  }
}

async function newest(store: Asked, filter: Partial<InstanceFilter>, count: number): Promise<InstanceRow[]> {
  const rows: InstanceRow[] = [];
  let before: number | undefined;
  do {
    const page = await store.status.listInstances({
      nodeGroup: '',
      taskId: '',
      states: [],
      ...filter,
      before,
      limit: 150,
    });
    rows.push(...page.rows);
    before = page.nextBefore;
  } while (before !== undefined && rows.length < count);
  return rows.slice(0, count);
}

/** Number of pages that this thread has read from files. */
function filePages(): number {
  return Math.round(
    Number(/rchar: (\d+)/.exec(readFileSync(`${systemPart('proc')}/thread-self/io`, 'utf8'))?.[1]) / 4_096,
  );
}

async function pagesOfQueries(runs: number, asked: Asked, pages: () => Promise<number>): Promise<Seen> {
  const seen: Seen = [];
  for (const { name, ask, finds } of queries(runs)) {
    const before = await pages();
    expect([name, await ask(asked)]).toEqual([name, finds]);
    seen.push([name, (await pages()) - before]);
  }
  return seen;
}

/** Returns the queries that read more pages in the longer history. */
function grown([few = [], many = []]: readonly Seen[]): Seen {
  expect(Math.max(...many.map(([, pages]) => pages))).toBeGreaterThan(100);
  return many.filter(([, pages], i) => pages > 1.5 * (few[i]?.[1] ?? 0) + spread);
}

it('an SQLite store with ten times the history reads as many pages for the same query', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-looks-'));
  const seen: Seen[] = [];
  for (const runs of sizes) {
    await noted(runs, await grownSqlite(join(folder, `history-${runs}.db`), runs, { apart }));
    const db = new Database(join(folder, `history-${runs}.db`), { readonly: true });
    // With a small cache, nearly all pages are read from the file and counted by the system.
    db.pragma('cache_size = 100');
    const reads = new SqliteReads(db);
    const pages = async (): Promise<number> => filePages();
    seen.push(
      await pagesOfQueries(runs, { status: { listInstances: async (filter) => reads.listInstances(filter) } }, pages),
    );
    db.close();
  }
  rmSync(folder, { recursive: true });
  expect(grown(seen)).toEqual([]);
});

it('an SQLite store skips the notes of a worker that never ran a type, unless an earlier release wrote them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-looks-'));
  await noted(20_000, await grownSqlite(join(folder, 'queue.db'), 20_000));
  const db = new Database(join(folder, 'queue.db'));
  const search = new RunSearch(db);
  const filter = { nodeGroup: '', taskId: '', states: [], worker: 'worker-7', before: undefined, limit: 50 };
  const find = (type: string): number[] => search.next({ ...filter, type }, { before: 16_000, want: 50 }).seqs;
  expect([find('type-4'), search.entriesRead]).toEqual([[], 0]);
  const found = find('type-6');
  expect(found.length).toBeGreaterThanOrEqual(50);
  db.exec(`CREATE TEMP TABLE former AS SELECT * FROM block_worker; DELETE FROM block_worker;
    INSERT INTO block_worker SELECT * FROM former`);
  expect(db.prepare('SELECT * FROM block_worker_kinds').all()).toEqual([]);
  expect(find('type-6')).toEqual(found);
  db.close();
  rmSync(folder, { recursive: true });
});

it('an SQLite store finds and counts blocked jobs without reading the other tasks of their group', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-looks-'));
  await grownSqlite(join(folder, 'queue.db'), 100);
  const db = new Database(join(folder, 'queue.db'));
  db.pragma('cache_size = 100');
  db.exec(`WITH RECURSIVE n(s) AS (SELECT 1000 UNION ALL SELECT s + 1 FROM n WHERE s < 200000)
    INSERT INTO task (group_id, task_id, seq, due_at) SELECT 1, 'task-' || s, s, 0 FROM n`);
  const before = filePages();
  new SqliteReads(db).listInstances({
    nodeGroup: 'group-1',
    taskId: '',
    states: ['WAITING'],
    before: undefined,
    limit: 50,
  });
  const owner = new OwnerReads({
    db,
    sql: prepareWriterSql(db),
    names: { knownGroup: () => 1 },
  } as unknown as WriterState);
  expect(owner.recount('group-1', 1_000)).toEqual({ waiting: 0, ready: 0 });
  owner.load(0);
  expect(filePages() - before).toBeLessThan(100);
  db.close();
  rmSync(folder, { recursive: true });
});

it('a PostgreSQL store with ten times the history reads as many pages for the same query', async () => {
  const seen: Seen[] = [];
  const server = await startPostgres();
  const admin = new pg.Client({ connectionString: server.url });
  await admin.connect();
  for (const runs of sizes) {
    await admin.query(`CREATE DATABASE runs_${runs}`);
    const url = server.url.replace(/\/postgres$/, `/runs_${runs}`);
    await noted(runs, await grownPostgres(url, runs, { apart }));
    const options = { url, pooled: false, who: 'test', what: 'looks', answerTimeoutMs: 60_000 };
    await onConnection(options, systemClock, async (connection) => {
      const reads = new PostgresReads((text, values) => connection.query(text, values));
      const pages = async (): Promise<number> => {
        await connection.query('SELECT pg_stat_force_next_flush()', undefined);
        const { rows } = await connection.query<{ pages: number }>(
          'SELECT sum(heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read)::int AS pages FROM pg_statio_user_tables',
          undefined,
        );
        return rows[0]?.pages ?? 0;
      };
      seen.push(await pagesOfQueries(runs, { status: reads }, pages));
      const lastBlock = `SELECT ${own}last_block_on('{7}', NULL, 'type-4', 10) AS block`;
      expect((await connection.query(lastBlock, undefined)).rows).toEqual([{ block: null }]);
      // The index entries as an earlier release wrote them.
      await connection.query('UPDATE lts.block_worker SET group_ids = NULL, types = NULL', undefined);
      expect((await connection.query(lastBlock, undefined)).rows).toEqual([{ block: 10 }]);
    });
  }
  await admin.end();
  await server.stop();
  expect(grown(seen)).toEqual([]);
});
