import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { TaskTracker } from '../../services/task-tracker/index.ts';
import { eventually } from '../kit/eventually.ts';
import { startPostgres } from '../kit/postgres.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { unpack } from './fixtures.ts';
import { Release } from './release.ts';
import type { ListedJob } from './services.ts';

// The search index is built after the upgrade, beside the work. Answers must be right before it is complete.

const runs = 1_000_000;
/** Arrivals in a block of the search index. */
const blockRuns = 4_096;
/** One of this many runs has failed. */
const failedOneOf = 250_000;
/** The added runs come after all that the fixture has, by number and by time. */
const firstSeq = 1_000;
const firstAt = Date.UTC(2026, 11, 18, 19);

const seq = `${firstSeq} + s`;
const at = `${firstAt} + s`;
const state = `CASE WHEN s % ${failedOneOf} = 1 THEN 6 ELSE 5 END`;
const groupId = (schema: string): string => `(SELECT group_id FROM ${schema}node_group WHERE name = 'work')`;
const instanceColumns = 'seq, id, group_id, task_id, type, priority, due_at, created_at, answer, job';
const endedColumns = 'seq, state, ended_at, attempts, retry_times, lost_times, message';

/** A store of commit 6971c1c with a long history. */
interface OldStore {
  /** Options with which a tracker opens it. */
  options: string[];
  indexedBlocks: () => Promise<number>;
}

async function oldSqlite(folder: string): Promise<OldStore> {
  const db = new Database(join(folder, 'queue.db'));
  onTestFinished(() => void db.close());
  const numbers = `WITH RECURSIVE n(s) AS (SELECT 1 UNION ALL SELECT s + 1 FROM n WHERE s < ${runs})`;
  db.exec(`${numbers} INSERT INTO instance (${instanceColumns})
      SELECT ${seq}, unhex(printf('%012x7000a%015x', ${at}, s)), ${groupId('')}, 'old-' || s, 'old', 100, ${at}, ${at}, 0, x'' FROM n;
    ${numbers} INSERT INTO ended (${endedColumns}) SELECT ${seq}, ${state}, ${at}, 1, 0, 0, '' FROM n;
    UPDATE counter SET last_seq = ${firstSeq + runs};
    PRAGMA wal_checkpoint(TRUNCATE)`);
  return {
    options: [],
    indexedBlocks: async () => db.prepare<[], number>('SELECT next_block FROM counter').pluck().get() ?? 0,
  };
}

async function oldPostgres(folder: string): Promise<OldStore> {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const db = new pg.Client({ connectionString: server.url });
  await db.connect();
  onTestFinished(() => db.end());
  await db.query(readFileSync(join(folder, 'store.sql'), 'utf8'));
  const numbers = `generate_series(1::bigint, ${runs}) s`;
  const id = `(lpad(to_hex(${at}), 12, '0') || '7000a' || lpad(to_hex(s), 15, '0'))::uuid`;
  await db.query(`INSERT INTO lts.instance (${instanceColumns})
      SELECT ${seq}, ${id}, ${groupId('lts.')}, 'old-' || s, 'old', 100, ${at}, ${at}, 0, '' FROM ${numbers};
    INSERT INTO lts.ended (id, ${endedColumns}) SELECT ${id}, ${seq}, ${state}, ${at}, 1, 0, 0, '' FROM ${numbers};
    SELECT setval('lts.seq', ${firstSeq + runs});
    ANALYZE`);
  return {
    options: ['--store', 'postgres', '--postgres-url', server.url],
    indexedBlocks: async () =>
      Number((await db.query<{ next_block: string }>('SELECT next_block FROM lts.arrivals')).rows[0]?.next_block),
  };
}

it.each([
  ['sqlite', oldSqlite],
  ['postgres', oldPostgres],
] as const)('a store of 6971c1c with a million runs works while it is upgraded, and killed: %s', async (name, grow) => {
  const { folder } = unpack('6971c1c', name);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { options, indexedBlocks } = await grow(folder);
  const lts = new Release();
  const start = (listen: string): ServiceProcess => {
    const tracker = lts.start(
      'job-tracker',
      '--listen',
      listen,
      '--retention',
      '36500d',
      '--data-dir',
      folder,
      ...options,
    );
    onTestFinished(async () => {
      tracker.kill();
      await tracker.exited();
    });
    return tracker;
  };
  const first = start('127.0.0.1:0');
  const address = await first.address();
  const client = new JobClient({ trackers: [address], submitTimeout: 180_000 });
  onTestFinished(() => client.close());
  const worker = new TaskTracker({
    trackers: [address],
    nodeGroup: 'new',
    dataDir: join(folder, 'worker'),
    runners: () => 'done',
  });
  await worker.start();
  onTestFinished(() => worker.drain());

  const tasks = async (filter: string): Promise<string[]> =>
    (await lts.json<ListedJob[]>('job', 'list', ...filter.split(' '), '--target', address)).map(
      ({ job }) => job.task_id,
    );
  const expectWorking = async (task: string): Promise<void> => {
    await client.submit({ task_id: task, node_group: 'new' });
    await eventually(async () => (await tasks('--group new --state SUCCEEDED')).includes(task));
    expect(await tasks('--type old --state FAILED')).toEqual(['old-750001', 'old-500001', 'old-250001', 'old-1']);
    expect(await tasks('--group work --task-id old-2')).toEqual(['old-2']);
  };

  await expectWorking('at-once');
  first.kill();
  await first.exited();
  start(address);
  await expectWorking('after-the-kill');
  await eventually(async () => (await indexedBlocks()) >= Math.floor(runs / blockRuns), { what: 'all is noted' });
  await expectWorking('when-all-is-noted');
  expect(await lts.lts('store', 'check', '--data-dir', folder, ...options)).toMatchObject({ code: 0 });
});
