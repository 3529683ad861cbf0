import Database from 'better-sqlite3';
import { afterAll, expect, it } from 'vitest';
import { admit, finish, OpenStore } from './store/fixture.ts';
import { SharedPostgres } from './store/postgres/fixture.ts';
import { SqliteFixture } from './store/sqlite/fixture.ts';

// A search ends with the first run of the store, however long its history is.

const newer = 2_100_000;
const server = new SharedPostgres();
afterAll(() => server.stop());

/**
 * Runs a job and adds later rows of another task. Returns what the store then finds of the job, and of one that does
 * not exist.
 */
async function findBehind(open: OpenStore, addRows: (after: number) => Promise<void>): Promise<unknown[]> {
  const job = admit({ taskId: 'first' });
  const seq = await open.running(job);
  await open.one(finish(seq));
  await addRows(seq);
  return Promise.all(['first', 'none'].map((taskId) => open.store.status.findInstance({ nodeGroup: 'group', taskId })));
}

const found = [expect.objectContaining({ taskId: 'first', state: 'SUCCEEDED' }), undefined];

it('SQLite finds a job behind two million newer ones', async () => {
  const fixture = new SqliteFixture();
  const open = await OpenStore.of(fixture.connect());
  const addRows = async (after: number): Promise<void> => {
    const db = new Database(fixture.file);
    db.exec(`INSERT INTO instance (seq, id, group_id, task_id, type, priority, due_at, created_at, answer, job)
      WITH RECURSIVE n (seq) AS (SELECT ${after + 1} UNION ALL SELECT seq + 1 FROM n WHERE seq < ${after + newer})
      SELECT seq, CAST(printf('%016d', seq) AS BLOB), 1, 'other', '', 1, 0, 0, 0, x'' FROM n`);
    db.close();
  };
  expect(await findBehind(open, addRows)).toEqual(found);
  await fixture.destroy();
});

it('PostgreSQL finds a job behind two million newer ones', async () => {
  const fixture = await server.fixture();
  const open = await OpenStore.of(fixture.connect());
  const addRows = async (after: number): Promise<void> => {
    await fixture.sql(
      `INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, answer, task_id, type, job)
       SELECT seq, 0, 0, lpad(to_hex(seq), 32, '0')::uuid, 1, 1, 0, 'other', '', '' FROM generate_series($1::bigint + 1, $1::bigint + $2::bigint) seq`,
      [after, newer],
    );
    await fixture.sql('ANALYZE lts.instance');
  };
  expect(await findBehind(open, addRows)).toEqual(found);
  await fixture.destroy();
});
