import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually } from '../kit/eventually.ts';
import { alter, cancel, enroll, fire, fireRun, OpenStore, t0 } from './store/fixture.ts';
import { type PostgresFixture, SharedPostgres } from './store/postgres/fixture.ts';

/** Number of schedules in the group. The tests count rows, whose number does not depend on the load of the machine. */
const schedules = 3_000;
const taskOf = (number: number): string => `task-${String(number).padStart(4, '0')}`;

const server = new SharedPostgres();
let fixture: PostgresFixture;
afterAll(() => server.stop());

beforeAll(async () => {
  fixture = await server.prepared();
  const open = await OpenStore.of(fixture.connect());
  for (const definition of ['first', 'second'])
    await open.commit(
      Array.from({ length: schedules }, (_, number) =>
        enroll({ taskId: taskOf(number), replaceOnExist: true, job: Buffer.from(definition) }),
      ),
    );
  await open.store.close();
  await fixture.sql('VACUUM ANALYZE');
});

/** Rows and index entries that were read from the tables of schedules. A session reports its numbers when it ends. */
async function rowsRead(): Promise<number> {
  const sessions = "SELECT 1 FROM pg_stat_activity WHERE application_name LIKE 'lts/%'";
  await eventually(async () => (await fixture.sql(sessions)).length === 0);
  const [row] = await fixture.sql<{ rows: number }>(
    `SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables WHERE relname LIKE 'schedule%')::int
       + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname LIKE 'schedule%')::int AS rows`,
  );
  return row?.rows ?? Number.NaN;
}

const works: Record<string, (open: OpenStore, taskId: string) => Promise<void>> = {
  async replaces(open, taskId) {
    expect(await open.one(enroll({ taskId, replaceOnExist: true }))).toMatchObject({ result: 'replaced' });
  },
  async deletes(open, taskId) {
    expect(await open.one(alter('delete', { taskId }))).toMatchObject({ result: 'done' });
  },
  async suspends(open, taskId) {
    expect(await open.one(alter('suspend', { taskId }))).toMatchObject({ result: 'done' });
  },
  async cancels(open, taskId) {
    await open.one(cancel({ taskId }));
    expect(await open.store.readSchedule('group', taskId)).toBeUndefined();
  },
  async 'fires the last time of'(open, taskId) {
    const schedule = (await open.store.readSchedule('group', taskId)) ?? { sched: 0, version: 0 };
    const last = fire(schedule, { nextAt: undefined, over: true, runs: [fireRun(t0 + 1_000)] });
    expect(await open.one(last)).toMatchObject({ applied: true });
  },
  async 'lists the definitions of'(open, taskId) {
    expect(await open.store.status.listDefinitions('group', taskId)).toHaveLength(1);
  },
  async 'lists the page after'(open, taskId) {
    const after = { nodeGroup: 'group', taskId };
    expect(await open.store.status.listSchedules({ nodeGroup: '', state: undefined, after, limit: 10 })).toHaveLength(
      10,
    );
  },
};

it.each(Object.entries(works).map(([name, work], i) => [name, work, taskOf(schedules - 100 + i)] as const))(
  'PostgreSQL %s a schedule without reading the others of its group',
  async (_name, work, taskId) => {
    const before = await rowsRead();
    const open = await OpenStore.of(fixture.connect());
    await work(open, taskId);
    await open.store.close();
    const read = (await rowsRead()) - before;
    expect(read).toBeGreaterThan(0);
    expect(read).toBeLessThan(200);
  },
);

it('PostgreSQL changes schedules without live runs without calling the functions for their runs', async () => {
  await fixture.sql(`ALTER DATABASE ${new URL(fixture.url).pathname.slice(1)} SET track_functions = 'pl'`);
  const open = await OpenStore.of(fixture.connect());
  for (const [i, name] of ['replaces', 'suspends', 'deletes'].entries()) await works[name]?.(open, taskOf(i));
  await open.store.close();
  await rowsRead();
  const called = await fixture.sql(
    `SELECT funcname, calls::int
     FROM (SELECT regexp_replace(funcname, '^r\\d+_\\d+_[0-9a-f]+_', '') AS funcname, calls FROM pg_stat_user_functions) f
     WHERE funcname IN ('has_runs', 'has_more_runs', 'let_go_on', 'stop_runs')`,
  );
  expect(called).toEqual([{ funcname: 'has_runs', calls: 3 }]);
});
