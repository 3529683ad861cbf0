import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { CommitFailed } from '../../../../services/job-tracker/store/commit-failed.ts';
import type { QueueStore } from '../../../../services/job-tracker/store/queue-store.ts';
import { ServerHealth } from '../../../../services/job-tracker/store/postgres/connections/health.ts';
import { Lanes } from '../../../../services/job-tracker/store/postgres/connections/lanes.ts';
import {
  createPostgresStore,
  type PostgresStoreOptions,
} from '../../../../services/job-tracker/store/postgres/postgres-store.ts';
import { eventually } from '../../../kit/eventually.ts';
import { type Postgres, postgresPrograms, startPostgres, startStandby } from '../../../kit/postgres.ts';
import { TcpProxy } from '../../../kit/tcp-proxy.ts';
import { admit, alter, cancel, enroll, finish, OpenStore, owner, t0 } from '../fixture.ts';

/** Faults of the server itself. Each test has its own real server. */

async function server(settings: Record<string, string> = {}): Promise<Postgres> {
  const made = await startPostgres({ settings });
  onTestFinished(() => made.stop());
  return made;
}

function connect(url: string, options: Partial<PostgresStoreOptions> = {}): QueueStore {
  const store = createPostgresStore({ url, cluster: 'test', partitions: 4, ...options });
  onTestFinished(() => store.close());
  return store;
}

/** A session beside the store's. */
async function session(url: string, name = 'beside'): Promise<pg.Client> {
  const client = new pg.Client({
    connectionString: url,
    application_name: name,
    options: '-c default_transaction_read_only=off',
  });
  client.on('error', () => undefined);
  await client.connect();
  onTestFinished(() => client.end().catch(() => undefined));
  return client;
}

async function sql<R extends pg.QueryResultRow>(url: string, text: string): Promise<R[]> {
  const client = await session(url);
  const { rows } = await client.query<R>(text);
  await client.end();
  return rows;
}

/** Changes a setting for all sessions, or restores it. */
async function set(url: string, name: string, value?: string): Promise<void> {
  await sql(url, value === undefined ? `ALTER SYSTEM RESET ${name}` : `ALTER SYSTEM SET ${name} = '${value}'`);
  await sql(url, 'SELECT pg_reload_conf()');
}

type Told = 'stored' | 'not stored' | 'unknown';

/** Commits jobs, a few at a time, and records the outcome of each. */
class Load {
  readonly told = new Map<string, Told>();
  readonly #open: OpenStore;
  #stopped = false;
  readonly #done: Promise<unknown>;

  constructor(open: OpenStore) {
    this.#open = open;
    this.#done = Promise.all([1, 2, 3].map(() => this.#run()));
  }

  count(what: Told): number {
    return [...this.told.values()].filter((told) => told === what).length;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#done;
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      const id = newId();
      await this.#open.one(admit({ id, taskId: id })).then(
        () => this.told.set(id, 'stored'),
        (error: unknown) =>
          this.told.set(id, error instanceof CommitFailed && error.rolledBack ? 'not stored' : 'unknown'),
      );
    }
  }
}

async function expectTruth(url: string, told: ReadonlyMap<string, Told>): Promise<void> {
  const stored = new Set((await sql<{ id: string }>(url, 'SELECT id FROM lts.instance')).map(({ id }) => id));
  const of = (what: Told): string[] => [...told].filter(([, said]) => said === what).map(([id]) => id);
  expect(of('stored').filter((id) => !stored.has(id))).toEqual([]);
  expect(of('not stored').filter((id) => stored.has(id))).toEqual([]);
}

describe('a PostgreSQL that fails', () => {
  it('crashes during commits: no confirmed change is lost, and no refused one is stored', async () => {
    const made = await server();
    const load = new Load(await OpenStore.of(connect(made.url)));
    for (let round = 1; round <= 3; round++) {
      const before = load.count('stored');
      await eventually(() => load.count('stored') >= before + 20, {
        what: `commits of round ${round}`,
      });
      await made.kill('SIGQUIT');
      await made.restart();
    }
    const before = load.count('stored');
    await eventually(() => load.count('stored') >= before + 20, {
      what: 'commits after the last crash',
    });
    await load.stop();
    expect(load.count('unknown')).toBeGreaterThan(0);
    await expectTruth(made.url, load.told);
  });

  it('turns read-only and back: the store is AWAY in the meantime and recovers by itself', async () => {
    const made = await server();
    const open = await OpenStore.of(connect(made.url, { answerTimeoutMs: 2_000 }));
    await set(made.url, 'default_transaction_read_only', 'on');
    // The session of the commits gets the new setting a little later.
    const { job, outcome } = await eventually(async () => {
      const tried = admit({ taskId: newId() });
      const said = await open.one(tried).catch((error: unknown) => error);
      return said instanceof Error && { job: tried, outcome: said };
    });
    expect(outcome).toMatchObject({ reason: 'STORE_FAILED', rolledBack: true });
    const health = await eventually(async () => {
      const now = await open.store.health();
      return now.state === 'AWAY' && now;
    });
    expect(health.message).toMatch(/25006.*takes no writes/);
    await set(made.url, 'default_transaction_read_only');
    await eventually(async () => (await open.store.health()).state === 'OK', {
      what: 'the store is itself again',
    });
    expect(await open.one(job)).toMatchObject({ result: 'accepted' });
  });

  it('ends the session of a commit: its outcome and that of the next one are unknown, and later ones use a new session', async () => {
    const made = await server();
    const open = await OpenStore.of(connect(made.url, { who: 'x' }));
    const blocker = await session(made.url);
    await blocker.query('BEGIN; LOCK TABLE lts.instance');
    const [first, behind, second] = [admit(), admit({ taskId: 'behind' }), admit({ taskId: 'second' })];
    const outcome = open.one(first).catch((error: unknown) => error);
    const outcomeBehind = open.one(behind).catch((error: unknown) => error);
    const pid = await eventually(
      async () =>
        (
          await sql<{ pid: number }>(
            made.url,
            "SELECT pid FROM pg_stat_activity WHERE application_name = 'lts/commit/x' AND wait_event_type = 'Lock'",
          )
        )[0]?.pid,
    );
    await sql(made.url, `SELECT pg_terminate_backend(${pid})`);
    expect(await outcome).toMatchObject({
      reason: 'STORE_FAILED',
      rolledBack: false,
      message: expect.stringContaining('57P01'),
    });
    // The call was already sent, so its outcome is unknown.
    expect(await outcomeBehind).toMatchObject({ reason: 'STORE_FAILED', rolledBack: false });
    await blocker.query('COMMIT');
    expect(await open.one(second)).toMatchObject({ result: 'accepted' });
    expect(await Promise.all([open.stateOf(first.id), open.stateOf(behind.id)])).toEqual([undefined, undefined]);
  });

  it('holds a lock: the server gives the commit up in time, and nothing of it is stored', async () => {
    const made = await server();
    const open = await OpenStore.of(connect(made.url, { answerTimeoutMs: 1_500 }));
    const blocker = await session(made.url);
    await blocker.query('BEGIN; LOCK TABLE lts.instance');
    const job = admit();
    await expect(open.one(job)).rejects.toMatchObject({ reason: 'STORE_LOCKED', rolledBack: true });
    await blocker.query('COMMIT');
    expect(await open.stateOf(job.id)).toBeUndefined();
    expect(await open.one(job)).toMatchObject({ result: 'accepted' });
  });

  it('holds a lock without a time limit: the outcome is unknown until the partition is taken again', async () => {
    const made = await server();
    const open = await OpenStore.of(connect(made.url, { answerTimeoutMs: 1_000, pooled: true }));
    const blocker = await session(made.url);
    await blocker.query('BEGIN; LOCK TABLE lts.instance');
    const job = admit();
    await expect(open.one(job)).rejects.toMatchObject({
      reason: 'STORE_FAILED',
      rolledBack: false,
      message: expect.stringMatching(/no answer within \d+ ms/),
    });
    await blocker.query('COMMIT');
    const [held] = await open.store.take([0], owner, t0);
    expect(held?.epoch).toBe(2);
    const { groups } = await open.load(0);
    const isStored = (await open.stateOf(job.id)) !== undefined;
    expect(groups.reduce((sum, { ready }) => sum + ready, 0)).toBe(isStored ? 1 : 0);
    // After the take, the old commit can no longer be applied.
    await expect(open.one(admit({ taskId: 'late' }))).rejects.toMatchObject({ reason: 'STALE_EPOCH' });
  });

  it('loses its answer on the network: the commit is stored, but its outcome is unknown, at the latest at the deadline', async () => {
    const made = await server();
    const proxy = await TcpProxy.start(made.port);
    onTestFinished(() => proxy.stop());
    const url = new URL(made.url);
    url.port = String(proxy.port);
    const open = await OpenStore.of(connect(url.href, { answerTimeoutMs: 1_500 }));
    const lost = admit({ taskId: 'lost' });
    proxy.swallowOnce('down');
    await expect(open.one(lost)).rejects.toMatchObject({ rolledBack: false });
    await eventually(() => open.stateOf(lost.id), { what: 'the commit whose answer was lost is stored' });
    // The server stalls right after the log-in, while the store checks the new connection, which it then gives up, too.
    let checks = 0;
    proxy.tap = (direction, bytes) => {
      if (direction === 'up' && bytes.includes('pg_is_in_recovery') && ++checks === 1) proxy.blackhole();
    };
    proxy.cut();
    const tries = proxy.accepted;
    await expect(open.one(admit({ taskId: 'early' }))).rejects.toBeInstanceOf(CommitFailed);
    await eventually(() => checks > 0 && proxy.accepted > tries + 1, {
      what: 'another try to connect',
    });
    proxy.heal();
    await eventually(async () => (await open.store.health()).state === 'OK', {
      what: 'the store is back',
    });
    const stalled = admit({ taskId: 'stalled' });
    proxy.blackhole();
    await expect(open.one(stalled)).rejects.toMatchObject({
      rolledBack: false,
      message: expect.stringContaining('no answer within'),
    });
    // Without a connection the call was not sent.
    await expect(open.one(admit({ taskId: 'unsent' }))).rejects.toMatchObject({ rolledBack: true });
    proxy.heal();
    await eventually(() => open.one(stalled).catch(() => undefined), {
      what: 'commits go through again',
    });
    expect(await open.stateOf(stalled.id)).toBe('READY');
  });

  it('is away at first: calls wait for it, and the store opens when it starts', async () => {
    const made = await server();
    await made.kill('SIGQUIT');
    const store = connect(made.url);
    await expect(store.open()).rejects.toMatchObject({
      reason: 'STORE_FAILED',
      message: expect.stringContaining('ECONNREFUSED'),
    });
    await made.restart();
    expect(await store.open()).toMatchObject({ cluster: 'test' });
  });
});

describe('a PostgreSQL that is not fit', () => {
  it('is refused when it can lose confirmed commits, with the name of the setting', async () => {
    const made = await server({ fsync: 'off' });
    await expect(connect(made.url).open()).rejects.toMatchObject({
      reason: 'STORE_UNSAFE',
      message: expect.stringContaining('fsync'),
    });
    const sound = await server();
    for (const name of ['full_page_writes', 'synchronous_commit'] as const) {
      await set(sound.url, name, 'off');
      await eventually(
        async () =>
          (await sql<{ value: string }>(sound.url, `SELECT current_setting('${name}') AS value`))[0]?.value === 'off',
      );
      await expect(connect(sound.url).open()).rejects.toMatchObject({
        reason: 'STORE_UNSAFE',
        message: expect.stringContaining(name),
      });
      const acceptOff = [name] as const;
      expect(await connect(sound.url, { acceptOff }).open()).toMatchObject({ cluster: 'test' });
      await set(sound.url, name);
    }
    await set(sound.url, 'default_transaction_isolation', 'serializable');
    await eventually(
      async () =>
        (await sql<{ value: string }>(sound.url, "SELECT current_setting('default_transaction_isolation') AS value"))[0]
          ?.value === 'serializable',
    );
    await expect(connect(sound.url).open()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringContaining('default_transaction_isolation is serializable'),
    });
    await set(sound.url, 'default_transaction_isolation');
    await eventually(
      () =>
        connect(sound.url)
          .open()
          .catch(() => undefined),
      { what: 'a sound server is taken' },
    );
  });

  it('is refused with another encoding or a wrong user, and a new one gets its schema once from three trackers', async () => {
    const made = await server();
    await sql(made.url, "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
    await expect(connect(new URL('/latin', made.url).href).open()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringContaining('LATIN1'),
    });
    await expect(connect(made.url.replace('postgres@', 'nobody:hush@')).open()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.not.stringContaining('hush'),
    });
    await sql(made.url, 'CREATE ROLE weak LOGIN');
    await expect(connect(made.url.replace('postgres@', 'weak@')).open()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringContaining('GRANT CONNECT, CREATE'),
    });
    await sql(made.url, 'CREATE DATABASE prepared');
    const prepared = new URL('/prepared', made.url).href;
    await sql(prepared, 'CREATE SCHEMA lts AUTHORIZATION weak');
    expect(await connect(prepared.replace('postgres@', 'weak@')).open()).toMatchObject({ cluster: 'test' });
    const ids = await Promise.all([1, 2, 3].map(() => connect(made.url).open()));
    expect(new Set(ids.map(({ storeId }) => storeId)).size).toBe(1);
  });

  it('has a warning when commits do not wait for its replicas, and is refused then with --require-sync-replica', async () => {
    const made = await server();
    const store = connect(made.url);
    await store.open();
    await expect(connect(made.url, { requireSyncReplica: true }).open()).rejects.toMatchObject({
      reason: 'STORE_UNSAFE',
      message: expect.stringContaining('synchronous_standby_names'),
    });
    expect((await store.health()).warnings).toEqual([]);
    // The server lists a program that only archives the log as a replica, but nobody fails over to it.
    const folder = mkdtempSync(join(tmpdir(), 'lts-wal-'));
    const receiver = spawn(
      join(postgresPrograms(), 'pg_receivewal'),
      ['-D', folder, '--synchronous', '-d', `${made.url}?application_name=standby`],
      { stdio: 'ignore' },
    );
    onTestFinished(() => {
      receiver.kill('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    });
    await eventually(async () => (await sql(made.url, 'SELECT 1 FROM pg_stat_replication')).length > 0);
    const late = connect(made.url);
    await late.open();
    expect((await late.health()).warnings).toEqual([]);
    receiver.kill('SIGKILL');
    const standby = await startStandby(made);
    onTestFinished(() => standby.stop());
    const warned = await eventually(async () => (await store.health()).warnings[0], {
      what: 'the warning',
    });
    expect(warned).toMatchObject({
      reason: 'REPLICA_ASYNC',
      message: expect.stringContaining('synchronous_standby_names'),
    });
    await set(made.url, 'synchronous_standby_names', '*');
    const strict = connect(made.url, { requireSyncReplica: true });
    expect(await strict.open()).toMatchObject({ cluster: 'test' });
    await eventually(async () => (await store.health()).warnings.length === 0, {
      what: 'no warning any more',
    });
    await set(made.url, 'synchronous_standby_names');
    await eventually(async () => (await strict.health()).warnings[0]?.reason === 'ACKS_NOT_REPLICATED');
  });
});

describe('the health of PostgreSQL', () => {
  it('never uses parallel workers for the owner, even if the planner prefers them', async () => {
    const { url } = await server({ force_parallel_mode: 'on', logging_collector: 'on', log_min_messages: 'debug1' });
    const reader = await session(url);
    await reader.query('SET max_parallel_workers_per_gather = 0');
    const startedWorkers = async (): Promise<number> => {
      const { rows } = await reader.query<{ log: string }>('SELECT pg_read_file(pg_current_logfile()) AS log');
      return rows[0]?.log.match(/starting background worker process "parallel worker/g)?.length ?? 0;
    };
    for (const pooled of [false, true]) {
      const open = await OpenStore.of(connect(url, { pooled, who: `pooled ${pooled}` }));
      const before = await startedWorkers();
      await open.one(enroll({ taskId: 'a' }));
      await open.one(enroll({ taskId: 'a', replaceOnExist: true }));
      await open.one(alter('delete', { taskId: 'a' }));
      const job = admit();
      await open.one(job);
      await open.one(cancel({ id: job.id }));
      if (!pooled) await open.store.nextDue(0);
      expect(await startedWorkers()).toBe(before);
    }
    const before = await startedWorkers();
    await sql(url, 'SELECT count(*) FROM lts.schedule');
    expect(await startedWorkers()).toBeGreaterThan(before);
  });

  it.each(['synchronous_commit', 'full_page_writes', 'fsync'])('warns when %s is turned off later', async (name) => {
    const made = await server();
    const store = connect(made.url);
    await store.open();
    expect((await store.health()).warnings).toEqual([]);
    await set(made.url, name, 'off');
    const [warning] = await eventually(
      async () => (await store.health()).warnings.length > 0 && (await store.health()).warnings,
      { what: 'the warning' },
    );
    expect(warning).toMatchObject({
      reason: 'ACKS_NOT_DURABLE',
      message: expect.stringContaining(
        `${name} is off, so the server can lose what it has confirmed; set ${name} = on`,
      ),
    });
    await set(made.url, name);
    await eventually(async () => (await store.health()).warnings.length === 0, { what: 'no warning any more' });
  });

  let url = '';
  const made = startPostgres();
  afterAll(async () => (await made).stop());

  it('warns of a snapshot that is open for long and names its session, while the queues still answer', async () => {
    ({ url } = await made);
    const open = await OpenStore.of(connect(url));
    const lanes = new Lanes({ url, pooled: false, who: 'health', clock: systemClock, answerTimeoutMs: 5_000 });
    onTestFinished(() => lanes.close());
    const health = new ServerHealth(lanes, systemClock, false, { longSnapshotMs: 300, clockOffsetMs: 5_000 });
    const reader = await session(url, 'a report');
    await reader.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM lts.meta');
    const [{ pid } = { pid: 0 }] = (await reader.query<{ pid: number }>('SELECT pg_backend_pid() AS pid')).rows;
    for (let round = 0; round < 10; round++) {
      const jobs = Array.from({ length: 200 }, (_, i) =>
        admit({ taskId: `${i}`, start: { worker: { nodeId: 'w', incarnation: 'w' }, fence: 1 } }),
      );
      await open.commit(jobs);
      await open.commit((await open.load(0)).executing.map(({ seq }) => finish(seq)));
    }
    const warning = await eventually(async () => (await health.read()).warnings[0], {
      what: 'the warning',
    });
    expect(warning).toMatchObject({
      reason: 'LONG_SNAPSHOT',
      message: expect.stringMatching(new RegExp(`session ${pid} \\(a report\\)`)),
    });
    await open.admitted({ taskId: 'after' });
    expect(await open.store.readReady('group', undefined, 10)).toHaveLength(1);
    await reader.query('COMMIT');
    await eventually(async () => (await health.read()).warnings.length === 0, {
      what: 'no warning any more',
    });
  });

  it('warns when the clocks differ too much', async () => {
    const hour = 3_600_000;
    ({ url } = await made);
    const store = connect(url);
    await store.open();
    const near = await store.health();
    expect(Math.abs(near.clockOffsetMs)).toBeLessThan(hour / 10);
    expect(near.warnings).toEqual([]);
    const clock = {
      ...systemClock,
      now: () => systemClock.now() - hour,
      monotonic: () => systemClock.monotonic(),
      after: systemClock.after.bind(systemClock),
      sleep: systemClock.sleep.bind(systemClock),
    };
    const behind = connect(url, { clock });
    await behind.open();
    const far = await behind.health();
    expect(Math.abs(far.clockOffsetMs - hour)).toBeLessThan(hour / 10);
    expect(far.warnings).toMatchObject([{ reason: 'CLOCK_OFFSET', message: expect.stringContaining('ahead') }]);
  });
});
