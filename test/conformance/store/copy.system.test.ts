import { mkdtempSync, rmSync } from 'node:fs';
import { chunk, message, saveJournal } from './journals.ts';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { partitionOf } from '../../../shared/partition.ts';
import { ruleOf } from '../../../services/job-tracker/store/placement-rule.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { copiedTables, notFilled, notRead } from '../../../services/job-tracker/store/copy/copied-tables.ts';
import { createSqliteStore } from '../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts as runLts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { unpack } from '../../upgrade/fixtures.ts';
import {
  admit,
  alter,
  defaultPolicy,
  enroll,
  finish,
  fire,
  fireRun,
  limit,
  OpenStore,
  owner,
  promote,
  retry,
  start,
  t0,
} from './fixture.ts';
import { type PostgresFixture, SharedPostgres } from './postgres/fixture.ts';

const root = mkdtempSync(join(tmpdir(), 'lts-copy-'));
const postgres = new SharedPostgres();
afterAll(async () => {
  rmSync(root, { recursive: true, force: true });
  await postgres.stop();
});

/** Number of partitions that a tracker gives to a new PostgreSQL store. */
const partitions = 64;
let count = 0;

/** An SQLite store in a folder of its own, as a tracker has it. */
function source(): { dataDir: string; connect: () => QueueStore } {
  const dataDir = join(root, `${count++}`);
  return {
    dataDir,
    connect: () => createSqliteStore({ file: join(dataDir, 'queue.db'), cluster: 'test', partitions: 1 }),
  };
}

const copyOf = (dataDir: string, fixture: PostgresFixture): string[] => [
  ...['store', 'copy', '--cluster', 'test', '--data-dir', dataDir],
  ...['--store', 'postgres', '--postgres-url', fixture.url],
];
const copy = (dataDir: string, fixture: PostgresFixture): Promise<Ended> =>
  runLts([...copyOf(dataDir, fixture), '-o', 'json']);
const copied = (ended: Ended): Record<string, number> =>
  (JSON.parse(ended.out) as { copied: Record<string, number> }).copied;

/** Reads everything that users and trackers can read from a store. */
async function contentOf(store: QueueStore): Promise<unknown> {
  const { rows } = await store.status.listInstances({
    nodeGroup: '',
    taskId: '',
    states: [],
    before: undefined,
    limit: 1_000,
  });
  const loaded = await store.load(Array.from({ length: (await store.open()).partitions }, (_, partition) => partition));
  return {
    // Ignores sizes, which only the store uses.
    rows: rows.map((row) => ({ ...row, bytes: undefined })),
    jobs: await Promise.all(rows.map(({ id }) => store.status.findInstance({ id }))),
    attempts: await Promise.all(rows.map(({ id }) => store.status.listAttempts(id))),
    logs: await Promise.all(rows.map(({ id }) => store.status.listLogs(id, 0, 0, 100))),
    feeds: await Promise.all(rows.map(({ id }) => store.status.listFeed(id, 1, 0, 9))),
    chunks: await Promise.all(rows.map(({ id }) => store.status.listChunks(id, 1, 9, true))),
    messages: await Promise.all(rows.map(({ id }) => store.status.listMessages(id, [], 0, 9))),
    schedules: await store.status.listSchedules({ nodeGroup: '', state: undefined, after: undefined, limit: 100 }),
    lastRuns: await store.status.findLastRuns((await store.status.findSchedule('group', 'fires'))?.sched ?? 0),
    pastPeriods: await store.status.listPastPeriods(undefined, 100),
    feedback: [
      await store.status.listFeedback('clients', false, 100),
      await store.status.listFeedback('clients', true, 100),
    ],
    demands: (await store.readDemands('group', undefined, 100)).demands.toSorted(),
    channels: await store.catalog.listEntries('channel'),
    groups: loaded.flatMap(({ groups }) => groups).toSorted((a, b) => (a.nodeGroup < b.nodeGroup ? -1 : 1)),
  };
}

it('the copy has schedules, waiting jobs, owed results, limits, ended jobs and the catalog', async () => {
  const { dataDir, connect } = source();
  const open = await OpenStore.of(connect());
  const owing = { needFeedback: true, submitNodeGroup: 'clients' };
  const done = admit({ taskId: 'done', ...owing });
  const doneSeq = await open.running(done);
  const change = { chunks: [chunk(1)], received: [{ name: 'item', message_id: 'read' }] };
  await open.commit([message(done.id, 'unread'), saveJournal(done.id, 1, '', change), finish(doneSeq)]);
  await open.store.appendLogs('group', [
    { id: done.id, attempt: 1, at: t0, level: 'INFO', text: 'a line', truncated: false },
    { id: done.id, attempt: 1, at: t0, level: 'INFO', text: 'values', truncated: false, emitted: 2 },
  ]);
  const dead = admit({ taskId: 'dead', ...owing });
  await open.one(finish(await open.running(dead), { next: { state: 'FAILED' } }));
  await open.store.settleFeedback({ taken: [], failed: [{ id: dead.id, nextAt: t0 + 7, dead: true, message: 'no' }] });
  // One job waits for its retry, and the next one of its task waits behind it.
  const again = await open.running({ taskId: 'again' });
  await open.admitted({ taskId: 'again' });
  await open.one(retry(again, t0 + 5_000));
  const cancelled = admit({ taskId: 'cancelled', policy: { ...defaultPolicy, limitKey: 'customer' } });
  const cancelledSeq = await open.admitted(cancelled);
  await open.commit([promote(t0), start(cancelledSeq), finish(cancelledSeq, { next: { state: 'CANCELLED' } })]);
  await open.admitted({ taskId: 'later', nodeGroup: 'other', dueAt: t0 + 9_000, priority: 7 });
  const placed = { ...defaultPolicy, placement: ruleOf('{"tags":["gpu"]}'), startWithinMs: 50 };
  await open.admitted({ taskId: 'ready', type: 'mail', policy: { ...placed, marks: { hasChunks: true } } });
  const erased = admit({ taskId: 'erased' });
  await open.one(finish(await open.running(erased)));
  await open.store.erase([erased.id]);
  const ignored = admit({ taskId: 'ready' });
  expect(await open.one(ignored)).toMatchObject({ result: 'duplicate' });
  const fires = await open.enrolled({ taskId: 'fires', ...owing });
  await open.made(fires, [fireRun(t0 + 1_000, { taskKey: '#fires#1700000001000' })]);
  await open.store.keepLastRuns(fires.sched, '[]');
  const keyed = await open.enrolled({ taskId: 'rests', policy: { ...placed, limitKey: 'reports' } });
  await open.one(alter('suspend', { taskId: 'rests' }));
  const past = enroll({ taskId: 'past' });
  const ending = await open.enrolled(past);
  await open.one(fire(ending, { periods: { from: undefined, to: 'ledger' } }));
  await open.store.keepLastRuns(ending.sched, '[1]');
  await open.one(alter('delete', { taskId: 'past' }));
  await open.one(
    limit({
      backlog: 5_000,
      maxRunning: 3,
      startsPerSecond: 0.5,
      eraseAfterMs: 1e5,
      keepMs: 1e10,
      keepFailedMs: 1e11,
      types: [['bank', { maxRunning: 2, isPaused: true }]],
    }),
  );
  const channel = { kind: 'channel', name: 'ops', revision: 1, body: '{"text":"告警"}', changedAt: t0 };
  await open.store.catalog.putEntry(channel, null);
  const before = await contentOf(open.store);
  expect(before).toMatchObject({
    lastRuns: '[]',
    pastPeriods: [{ periods: 'ledger', lastRuns: '[1]' }],
    channels: [channel],
  });
  const { storeId } = await open.store.open();
  const held = open.held[0]?.epoch ?? 0;
  await open.store.close();

  const fixture = await postgres.fixture();
  const ended = await copy(dataDir, fixture);
  expect(ended).toMatchObject({ code: 0, err: '' });
  expect(copied(ended)).toMatchObject({ schedule: 2, live: 5, feedback: 2, node_group: 2 });

  const target = await OpenStore.of(fixture.connect({ partitions }));
  expect(await contentOf(target.store)).toEqual(before);
  expect(await target.store.status.listKeyHolds()).toEqual([{ nodeGroup: 'group', key: 'customer', id: cancelled.id }]);
  // The cluster and its workers continue with the copy.
  expect((await target.store.open()).storeId).toBe(storeId);
  expect(Math.min(...target.held.map(({ epoch }) => epoch))).toBeGreaterThan(held);
  const at = { partition: partitionOf('group', partitions) };
  // Earlier submissions do not run again, and new ones get higher numbers.
  for (const known of [done, dead, { ...ignored }, past])
    expect(await target.one({ ...known, ...at } as typeof done)).toMatchObject({ result: 'again' });
  expect(await target.admitted({ taskId: 'new', ...at })).toBeGreaterThan(again);
  // The columns that only PostgreSQL has are filled: a deadline, an erasure and the key of a schedule.
  expect(await target.one(admit({ taskId: 'ready', createdAt: t0 + 51, ...at }))).toMatchObject({ result: 'replaced' });
  await target.one({
    kind: 'late',
    ...at,
    nodeGroup: 'group',
    id: erased.id,
    attempt: 1,
    outcome: 'FAILED',
    message: 'x',
  });
  expect(await target.store.status.listAttempts(erased.id)).toMatchObject([{ lateOutcome: 'FAILED', lateMessage: '' }]);
  const runs = [fireRun(t0, { taskKey: `#rests#${t0}` })];
  const triggered = await target.one(fire({ ...keyed, version: keyed.version + 1 }, { ...at, from: undefined, runs }));
  expect(triggered.runs).toMatchObject([{ placement: 'heldByKey' }]);
  // A second copy has nothing to do. Trackers refuse the old store until it is adopted again.
  expect(await copy(dataDir, fixture)).toMatchObject({ code: 0 });
  await expect(connect().open()).rejects.toThrow(/was copied to .*; use that one with --store postgres/);
  expect(await runLts(['store', 'adopt', '--cluster', 'test', '--data-dir', dataDir])).toMatchObject({ code: 0 });
  const back = connect();
  expect((await back.open()).storeId).toBe(storeId);
  await back.close();
  await fixture.destroy();
});

it('each table and column of both schemas is copied or named as left out', async () => {
  const { dataDir, connect } = source();
  const store = connect();
  await store.open();
  await store.close();
  const db = new Database(join(dataDir, 'queue.db'), { readonly: true });
  onTestFinished(() => void db.close());
  const tables = db
    .prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'")
    .pluck()
    .all();
  const queriesOf = (table: string): string =>
    copiedTables
      .map(({ select }) => select)
      .filter((select) => new RegExp(`(FROM|JOIN) ${table}\\b`).test(select))
      .join(' ');
  const unread = tables.flatMap((table) => {
    const columns = (db.pragma(`table_info(${table})`) as { name: string }[]).map(({ name }) => name);
    if (queriesOf(table) === '') return [table];
    return columns
      .filter((name) => !new RegExp(`\\b${name}\\b`).test(queriesOf(table)))
      .map((name) => `${table}.${name}`);
  });
  expect(unread.toSorted()).toEqual(Object.values(notRead).flat().toSorted());

  const fixture = await postgres.prepared();
  onTestFinished(() => fixture.destroy());
  const columns = await fixture.sql<{ table: string; column: string }>(
    `SELECT relname AS table, attname AS column FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
     WHERE relnamespace = 'lts'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition AND attnum > 0 AND NOT attisdropped`,
  );
  const unfilled = columns.flatMap(({ table, column }) => {
    const filled = copiedTables.find(({ name }) => name === table)?.columns;
    if (filled === undefined) return [table];
    return filled.some(([name]) => name === column) ? [] : [`${table}.${column}`];
  });
  expect([...new Set(unfilled)].toSorted()).toEqual(Object.values(notFilled).flat().toSorted());
});

it('the copy has every row of versions, statistics, releases, users and the audit of a real store', async () => {
  const { folder } = unpack('7087944e', 'features-sqlite');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const db = new Database(join(folder, 'queue.db'));
  onTestFinished(() => void db.close());
  // Stands for a drain: the copy refuses runs that are with workers.
  db.exec(
    'DELETE FROM task WHERE seq IN (SELECT seq FROM executing); DELETE FROM instance WHERE seq IN (SELECT seq FROM executing); DELETE FROM executing',
  );
  const fixture = await postgres.fixture();
  onTestFinished(() => fixture.destroy());
  const words = copyOf(folder, fixture).map((word) => (word === 'test' ? 'default' : word));
  expect(await runLts(words)).toMatchObject({ code: 0, err: '' });
  const plain = (rows: unknown[]): string[] =>
    (rows as Record<string, Buffer | string | number>[])
      .map((row) =>
        Object.entries(row).map(
          ([name, value]) =>
            `${name}=${Buffer.isBuffer(value) ? value.toString('hex') : name === 'id' ? String(value).replaceAll('-', '') : value}`,
        ),
      )
      .map((cells) => cells.toSorted().join())
      .toSorted();
  for (const table of ['schedule_version', 'counted', 'run_count', 'release', 'login_user', 'revoked', 'audit']) {
    const rows = plain(db.prepare(`SELECT * FROM ${table}`).all());
    expect({ table, isEmpty: rows.length === 0, rows: plain(await fixture.sql(`SELECT * FROM lts.${table}`)) }).toEqual(
      {
        table,
        isEmpty: false,
        rows,
      },
    );
  }
  await fixture.sql(`INSERT INTO lts.counted (node_group, type, used_at) VALUES ('new', '', 0)`);
});

it('the copy is complete when it is repeated after a kill, and until then no tracker opens either store', async () => {
  const { dataDir, connect } = source();
  const open = await OpenStore.of(connect());
  const jobs = 20_000;
  for (let first = 0; first < jobs; first += 1_000)
    await open.commit(
      Array.from({ length: 1_000 }, (_, i) => admit({ taskId: `t${first + i}`, job: Buffer.alloc(500) })),
    );
  await open.store.close();
  const fixture = await postgres.fixture();
  const killed = new ServiceProcess(copyOf(dataDir, fixture));
  const mark = (): unknown => {
    const db = new Database(join(dataDir, 'queue.db'), { readonly: true });
    const to =
      Number(db.pragma('user_version', { simple: true })) >= 10 &&
      db.prepare('SELECT copied_to FROM meta').pluck().get();
    db.close();
    return to;
  };
  await eventually(() => Boolean(mark()));
  killed.kill();
  await killed.exited();
  await expect(connect().open()).rejects.toThrow('was copied to');
  const ended = await copy(dataDir, fixture);
  expect(ended).toMatchObject({ code: 0, err: '' });
  expect(copied(ended)).toMatchObject({ live: jobs, instance: jobs });
  await fixture.destroy();
});

it('the copy is refused while a job runs, a tracker is running, or the target has jobs', async () => {
  const { dataDir, connect } = source();
  const open = await OpenStore.of(connect(), { ...owner, nodeId: 'tracker' });
  const seq = await open.admitted({ taskId: 'runs' });
  await open.one(start(seq));
  const fixture = await postgres.fixture();
  const refused = async (): Promise<string> => {
    const { code, err } = await copy(dataDir, fixture);
    expect(code).not.toBe(0);
    return err;
  };
  expect(await refused()).toContain('1 job of');
  await open.one(finish(seq));
  const target = await OpenStore.of(fixture.connect({ partitions }));
  expect(await refused()).toContain('stop it before the copy begins');
  await target.admitted();
  await target.store.release(target.held);
  expect(await refused()).toContain('has jobs of its own');
  await open.store.close();
  const back = connect();
  await back.open();
  await back.close();
  await fixture.destroy();
});
