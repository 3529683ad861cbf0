import pg from 'pg';
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { admit, finish, OpenStore, owner, t0 } from '../fixture.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';
import { StoreProcess } from '../process.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

describe('faults of PostgreSQL and its clients', () => {
  let fixture: PostgresFixture;
  beforeEach(async () => {
    fixture = await server.fixture();
  });
  afterEach(() => fixture.destroy());

  const other = { ...owner, nodeId: 'tracker-2', incarnation: 'incarnation-2' };

  /** A session beside the store's. */
  async function session(name: string): Promise<pg.Client> {
    const client = new pg.Client({ connectionString: fixture.url, application_name: name });
    client.on('error', () => undefined);
    await client.connect();
    onTestFinished(() => client.end().catch(() => undefined));
    return client;
  }

  async function opened(who: string) {
    const store = fixture.connect({ who });
    await store.open();
    return store;
  }

  const commitSessions = (who: string) =>
    fixture.sql<{ pid: number; waits: boolean }>(
      "SELECT pid, coalesce(wait_event_type = 'Lock', false) AS waits FROM pg_stat_activity WHERE application_name = $1",
      [`lts/commit/${who}`],
    );

  it('a client that is paused between its commits, or inside one, holds no lock: it is fenced, not waited for', async () => {
    for (const batches of [1, 12, 31]) {
      const child = new StoreProcess('loop', fixture.url);
      onTestFinished(() => child.kill());
      await child.said(batches);
      child.signal('SIGSTOP');
      const young = await opened(`young-${batches}`);
      expect(await young.take([0], other, t0)).toMatchObject([{ partition: 0 }]);
      // The session still exists, so it was not ended.
      expect(await commitSessions(String(child.pid))).toHaveLength(1);
      child.signal('SIGCONT');
      await eventually(() => child.ended, { what: 'the paused owner notices that it is fenced' });
      expect(child.exitCode).toBe(3);
    }
  });

  it('a change that damage prevents is refused, and the others of its commit are stored', async () => {
    const open = await OpenStore.of(fixture.connect());
    const seqs: number[] = [];
    for (const taskId of ['a', 'b', 'damaged', 'c', 'd']) seqs.push(await open.running({ taskId }));
    const [, , damaged = 0] = seqs;
    await fixture.sql(
      "INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) SELECT seq, 0, id, 4, 1, 0, 0, '' FROM lts.live WHERE seq = $1",
      [damaged],
    );
    const outcomes = await open.commit(seqs.map((seq) => finish(seq)));
    expect(outcomes.map(({ kind }) => kind)).toEqual(['finish', 'finish', 'refused', 'finish', 'finish']);
    expect(outcomes[2]).toMatchObject({ message: expect.stringMatching(/refused the change "finish": .*23505/) });
    expect((await open.load(0)).executing.map(({ seq }) => seq)).toEqual([damaged]);
  });

  it('a commit behind one that damage has split is stored as well, and a later read sees all of them', async () => {
    const open = await OpenStore.of(fixture.connect());
    const [damaged, sound] = [await open.running({ taskId: 'damaged' }), await open.running({ taskId: 'sound' })];
    await fixture.sql(
      "INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) SELECT seq, 0, id, 4, 1, 0, 0, '' FROM lts.live WHERE seq = $1",
      [damaged],
    );
    const [cut, behind, executing] = await Promise.all([
      open.commit([finish(damaged), finish(sound)]),
      open.one(admit({ taskId: 'behind' })),
      open.store.readExecuting(0, 0, 10),
    ]);
    expect(cut.map(({ kind }) => kind)).toEqual(['refused', 'finish']);
    expect(behind).toMatchObject({ result: 'accepted' });
    expect(executing.map(({ seq }) => seq)).toEqual([damaged]);
  });

  it('a commit that hangs in the server is ended by the take-over, and nothing of it is stored', async () => {
    const old = await OpenStore.of(fixture.connect({ who: 'old' }));
    const young = await opened('young');
    const blocker = await session('blocker');
    await blocker.query('BEGIN; LOCK TABLE lts.live IN ACCESS EXCLUSIVE MODE');
    const job = admit();
    const hanging = old.one(job).catch((error: unknown) => error);
    await eventually(async () => (await commitSessions('old'))[0]?.waits === true, { what: 'the commit hangs' });
    const before = await commitSessions('old');
    const since = performance.now();
    expect(await young.take([0], other, t0)).toEqual([{ partition: 0, epoch: 2 }]);
    expect(performance.now() - since).toBeGreaterThan(450);
    expect(await hanging).toMatchObject({ reason: 'STORE_FAILED', rolledBack: false });
    await blocker.query('COMMIT');
    expect((await commitSessions('old')).map(({ pid }) => pid)).not.toContain(before[0]?.pid);
    await expect(old.one(job)).rejects.toMatchObject({ reason: 'STALE_EPOCH', rolledBack: true });
    expect(await fixture.sql('SELECT id FROM lts.instance')).toEqual([]);
    expect(await young.commit({ epochs: [{ partition: 0, epoch: 2 }], transitions: [job] })).toMatchObject([
      { result: 'accepted' },
    ]);
  });

  it('a commit notes the session it runs on, so that a take-over ends the right one after a reconnect', async () => {
    const old = await OpenStore.of(fixture.connect({ who: 'old' }));
    const [first] = await commitSessions('old');
    await fixture.sql('SELECT pg_terminate_backend($1)', [first?.pid]);
    await eventually(async () => (await old.one(admit()).catch(() => ({ result: 'failed' }))).result !== 'failed', {
      what: 'the lost connection is replaced',
    });
    const [second] = await commitSessions('old');
    expect(second?.pid).not.toBe(first?.pid);
    expect(await fixture.sql('SELECT backend_pid FROM lts.ownership WHERE part = 0')).toEqual([
      { backend_pid: second?.pid },
    ]);
  });

  it.each([
    ['is of another program', 'report', 'a.backend_start'],
    ['has got the process id of an owner that is gone', 'lts/commit/old', "a.backend_start - interval '1 h'"],
  ])('does not end a session that %s: it is named', async (_what, name, start) => {
    const stranger = await session(name);
    const store = await opened('young');
    await fixture.sql(
      `UPDATE lts.ownership SET backend_pid = a.pid, backend_name = a.application_name, backend_start = ${start} FROM pg_stat_activity a
       WHERE a.application_name = $1`,
      [name],
    );
    await stranger.query('BEGIN; SELECT FROM lts.ownership FOR UPDATE');
    const { rows } = await stranger.query<{ pid: number }>('SELECT pg_backend_pid() AS pid');
    await expect(store.take([0], owner, t0)).rejects.toMatchObject({
      reason: 'STORE_LOCKED',
      message: expect.stringContaining(`session ${rows[0]?.pid}`),
    });
    await stranger.query('COMMIT');
    expect(await store.take([0], owner, t0)).toEqual([{ partition: 0, epoch: 1 }]);
  });
});
