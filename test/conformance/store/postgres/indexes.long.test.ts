import pg from 'pg';
import { afterAll, afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { startPgBouncer } from '../../../kit/pgbouncer.ts';
import { admit, finish, OpenStore, worker } from '../fixture.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';

const server = new SharedPostgres();
const spareIndexBytes = 100_000;
const patiently = { timeout: 120_000 };
let fixture: PostgresFixture;
let open: OpenStore;
let batches: number;

/** Runs 200 jobs, of which the first stays. */
async function runBatch(): Promise<void> {
  const batch = batches++;
  const jobs = Array.from({ length: 200 }, (_, i) => admit({ taskId: `t${batch}-${i}`, start: { worker, fence: 1 } }));
  const admitted = (await open.commit(jobs)) as { seq: number }[];
  await open.commit(admitted.slice(1).map(({ seq }) => finish(seq)));
}

async function indexes(): Promise<{ bytes: number; invalid: number; ids: string } | undefined> {
  const [row] = await fixture.sql<{ bytes: number; invalid: number; ids: string }>(
    `SELECT sum(pg_relation_size(indexrelid))::int AS bytes, count(*) FILTER (WHERE NOT indisvalid)::int AS invalid,
       array_agg(indexrelid ORDER BY indexrelid)::text AS ids FROM pg_index WHERE indrelid = 'lts.live'::regclass`,
  );
  return row;
}

const phases = (): Promise<object[]> => fixture.sql('SELECT phase FROM pg_stat_progress_create_index');

async function expectEachTaskOnce(): Promise<void> {
  expect((await open.load(0)).executing).toHaveLength(batches);
  await fixture.sql(`CREATE EXTENSION amcheck;
    SELECT bt_index_check(indexrelid, true) FROM pg_index WHERE indrelid = 'lts.live'::regclass`);
}

beforeEach(async () => {
  fixture = await server.prepared();
  open = await OpenStore.of(fixture.connect({ spareIndexBytes }));
  batches = 0;
  while (batches < 60) await runBatch();
  await fixture.sql('VACUUM lts.live');
});
afterEach(() => fixture.destroy());
afterAll(() => server.stop());

it('frees the index pages that long jobs keep among quick ones, and leaves compact indexes alone', async () => {
  expect((await indexes())?.bytes).toBeGreaterThan(1_000_000);
  await open.store.compact?.();
  const rebuilt = await indexes();
  expect(rebuilt?.bytes).toBeLessThan(100_000);
  await open.store.compact?.();
  expect(await indexes()).toEqual(rebuilt);
});

it('frees them behind a pooler', async () => {
  const pooler = await startPgBouncer(await server.server);
  onTestFinished(() => pooler.stop());
  open = await OpenStore.of(fixture.connect({ url: pooler.urlOf(fixture.url), pooled: true, spareIndexBytes }));
  await open.store.compact?.();
  expect((await indexes())?.bytes).toBeLessThan(100_000);
  await expectEachTaskOnce();
});

it('stores jobs and recognises running tasks during a rebuild', async () => {
  let isDone = false;
  const rebuilding = open.store.compact?.().finally(() => (isDone = true));
  for (let batch = 0; !isDone; batch++) {
    await runBatch();
    expect(await open.commit([admit({ taskId: `t${batch}-0` })])).toMatchObject([{ placement: 'blocked' }]);
  }
  await rebuilding;
  await expectEachTaskOnce();
});

it('commits and closes while a rebuild waits for a backup, and the next owner cleans up', async () => {
  const backup = new pg.Client({ connectionString: fixture.url });
  await backup.connect();
  await backup.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM lts.live');
  const rebuilding = open.store.compact?.();
  await expect.poll(phases, patiently).toEqual([{ phase: 'waiting for old snapshots' }]);
  await runBatch();
  await open.store.close();
  await rebuilding;
  await expect.poll(phases, patiently).toEqual([]);
  await backup.end();
  expect((await indexes())?.invalid).toBe(1);

  open = await OpenStore.of(fixture.connect({ spareIndexBytes }));
  await open.store.compact?.();
  expect((await indexes())?.invalid).toBe(0);
  expect((await indexes())?.bytes).toBeLessThan(100_000);
  await expectEachTaskOnce();
});
