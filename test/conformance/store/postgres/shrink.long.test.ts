import { randomFillSync } from 'node:crypto';
import pg from 'pg';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { idGenerator } from '../../../../shared/ids.ts';
import { eventually } from '../../../kit/eventually.ts';
import { admit, cancel, finish, OpenStore } from '../fixture.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';
import { own } from '../../../../services/job-tracker/store/postgres/function-sets.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

/** Long ago. */
const then = Date.UTC(2023, 10, 14, 12);
const minuteMs = 60_000;

describe('a limit by size, while trackers commit', () => {
  let fixture: PostgresFixture;
  let open: OpenStore;
  let session: pg.Client;
  const idAt = idGenerator(randomFillSync);

  beforeEach(async () => {
    fixture = await server.prepared();
    open = await OpenStore.of(fixture.connect());
    await fixture.expect(then, then + minuteMs);
    session = new pg.Client({ connectionString: fixture.url });
    await session.connect();
  });
  afterEach(async () => {
    await session.end();
    await fixture.destroy();
  });

  async function ended(): Promise<ReturnType<typeof admit>> {
    const job = admit({ id: idAt(then) });
    await open.one(finish(await open.running(job)));
    return job;
  }

  it('deletes nothing while a commit runs that may not know the new bound', async () => {
    const job = await ended();
    // Locks the rows like a commit, whose tracker may be paused or whose server may be slow.
    await session.query('BEGIN; SELECT * FROM lts.ownership WHERE part = 3 FOR UPDATE');
    expect(await open.store.shrink(0, then + 10 * minuteMs, 100)).toBe(0);
    expect(await open.stateOf(job.id)).toBe('SUCCEEDED');
    expect(await open.one(job)).toMatchObject({ result: 'again' });
    await session.query('COMMIT');
    expect(await open.store.shrink(0, then + 10 * minuteMs, 100)).toBe(1);
    expect(await open.one(job)).toEqual({ kind: 'admit', result: 'forgotten' });
  });

  it('also deletes ended runs between very many waiting jobs, by writing those again', async () => {
    const worker = { nodeId: 'w', incarnation: 'w' };
    const start = { worker, fence: 1 };
    const old = (taskId: string, values = {}) =>
      admit({ id: idAt(then), taskId, createdAt: then, dueAt: then, job: Buffer.alloc(1_000), ...values });
    const waiting = Array.from({ length: 5_001 }, (_, i) => old(`w${i}`, { dueAt: then + 10 * minuteMs }));
    const over = Array.from({ length: 5_500 }, (_, i) => old(`o${i}`, { start }));
    for (const jobs of [waiting, over])
      for (let i = 0; i < jobs.length; i += 500) await open.commit(jobs.slice(i, i + 500));
    const owed = old('owed', { start, needFeedback: true, submitNodeGroup: 'clients' });
    const live = old('live', { start });
    await open.commit([owed, live]);
    await open.store.appendLogs('group', [
      { id: owed.id, attempt: 1, at: then, level: 'INFO', text: 'a line', truncated: false },
    ]);
    for (const { executing } = await open.load(0); executing.length > 0;)
      await open.commit(
        executing
          .splice(0, 500)
          .filter(({ id }) => id !== live.id)
          .map(({ seq }) => finish(seq, { at: then })),
      );
    const before = await open.store.status.size();
    expect(await open.store.shrink(before - 1_000_000, then + 10 * minuteMs, 100)).toBe(5_500);
    expect(await open.store.status.size()).toBeLessThan(before - 4_000_000);
    expect(await open.stateOf(over[0]?.id ?? '')).toBeUndefined();
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 5_001 }], executing: [{ id: live.id }] });
    expect(await open.store.status.listAttempts(owed.id)).toHaveLength(1);
    expect((await open.store.status.listLogs(owed.id, 0, 0, 10)).rows).toHaveLength(1);
    expect(await open.store.status.listFeedback('clients', false, 10)).toMatchObject([{ id: owed.id }]);
    // The waiting jobs and the store work as before.
    expect(await open.one(cancel({ id: waiting[0]?.id ?? '' }))).toMatchObject({ cancelled: [{}] });
    expect(await open.stateOf(waiting[0]?.id ?? '')).toBe('CANCELLED');
    expect(await open.one(waiting[1] ?? owed)).toMatchObject({ result: 'again' });
    expect(await open.store.shrink(0, then + 10 * minuteMs, 100)).toBe(0);
    expect((await fixture.sql("SELECT 1 FROM pg_class WHERE relname LIKE '%\\_new' AND relkind = 'r'")).length).toBe(0);
  });

  it('applies to a commit that began before the bound was moved', async () => {
    await session.query('BEGIN');
    await session.query(`SELECT ${own}forget_before($1)`, [then + minuteMs]);
    const answer = open.one(admit({ id: idAt(then) }));
    const waits = async (): Promise<boolean> =>
      (await fixture.sql("SELECT 1 FROM pg_locks WHERE NOT granted AND relation = 'lts.ownership'::regclass")).length >
      0;
    await eventually(waits, { what: 'the commit waits' });
    await session.query('COMMIT');
    expect(await answer).toEqual({ kind: 'admit', result: 'forgotten' });
  });

  it('never refuses new ids, even after a clock that was ahead has moved the bound', async () => {
    await fixture.sql(`SELECT ${own}forget_before($1)`, [Date.now() + 24 * 60 * minuteMs]);
    expect(await open.one(admit())).toMatchObject({ result: 'accepted' });
  });
});
