import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Connection } from '../../../../services/job-tracker/store/postgres/connections/connection.ts';
import { Lane, type LaneOptions } from '../../../../services/job-tracker/store/postgres/connections/lane.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { eventually } from '../../../kit/eventually.ts';
import { lastingPort } from '../../../kit/ports.ts';
import { type Postgres, startPostgres, startStandby } from '../../../kit/postgres.ts';
import { TcpProxy } from '../../../kit/tcp-proxy.ts';
import { VirtualClock } from '../../../kit/virtual-clock.ts';

let server: Postgres;
const unhandled: unknown[] = [];
const note = (error: unknown): void => void unhandled.push(error);

beforeAll(async () => {
  server = await startPostgres();
  process.on('unhandledRejection', note);
});

afterAll(async () => {
  process.off('unhandledRejection', note);
  await server.stop();
});

it('a statement fails on a connection that the server has closed, without a rejection that would end the process', async () => {
  const connection = await Connection.make(
    { url: server.url, what: 'test', who: 'me', pooled: false, statementTimeoutMs: 0 },
    systemClock,
  );
  const other = new pg.Client({ connectionString: server.url });
  await other.connect();
  await other.query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'lts/test/me'`);
  await other.end();
  await eventually(() => connection.isLost);
  await expect(connection.query('SELECT 1', undefined)).rejects.toMatchObject({ code: '57P01' });
  connection.destroy(new Error('given up'));
  await new Promise((resolve) => setImmediate(resolve));
  expect(unhandled).toEqual([]);
});

it('adds the options and the name of the address to its own', async () => {
  const url = `${server.url}?options=-c%20work_mem%3D7MB&application_name=shop`;
  const connection = await Connection.make(
    { url, what: 'test', who: 'me', pooled: false, statementTimeoutMs: 9_000 },
    systemClock,
  );
  const names = ['work_mem', 'statement_timeout', 'application_name'];
  const { rows } = await connection.query('SELECT current_setting(name) AS value FROM unnest($1::text[]) name', [
    names,
  ]);
  await connection.close();
  expect(rows).toEqual([{ value: '7MB' }, { value: '9s' }, { value: 'lts/test/me/shop' }]);
});

it.each(['pg_current_wal_lsn', 'pg_control_system'])(
  'is not made without a timeline after a passing error of %s, but is if the function is denied',
  async (name) => {
    const other = new pg.Client({ connectionString: server.url });
    await other.connect();
    onTestFinished(() => other.end());
    const url = `${server.url}?options=${encodeURIComponent(`-c search_path=over_${name},pg_catalog`)}`;
    const connectAfter = async (condition: string): Promise<Connection> => {
      const result = name === 'pg_current_wal_lsn' ? 'lsn pg_lsn' : 'system_identifier bigint, OUT other int';
      await other.query(`CREATE SCHEMA IF NOT EXISTS over_${name};
        CREATE OR REPLACE FUNCTION over_${name}.${name}(OUT ${result}) LANGUAGE plpgsql AS 'BEGIN RAISE ${condition}; END'`);
      return Connection.make({ url, what: 'test', who: 'me', pooled: false, statementTimeoutMs: 0 }, systemClock);
    };
    await expect(connectAfter('query_canceled')).rejects.toMatchObject({ code: '57014' });
    await expect(connectAfter('out_of_memory')).rejects.toMatchObject({ code: '53200' });
    await (await connectAfter('insufficient_privilege')).close();
  },
);

it('takes the one of several hosts that accepts writes, also after a failover', async () => {
  const standby = await startStandby(server);
  onTestFinished(() => standby.stop());
  const proxy = await TcpProxy.start(server.port);
  const hosts = [await lastingPort(), standby.port, proxy.port].map((port) => `127.0.0.1:${port}`);
  const lane = newLane(`postgres://postgres@${hosts.join()}/postgres`);
  const port = async (): Promise<unknown> => (await lane.query('SELECT inet_server_port() AS port')).rows[0]?.['port'];
  expect(await port()).toBe(server.port);
  await proxy.stop();
  const admin = new pg.Client({ connectionString: standby.url });
  await admin.connect();
  await admin.query('SELECT pg_promote()');
  await admin.end();
  await eventually(async () => (await port()) === standby.port);
  await lane.close();
});

function newLane(url = server.url, options: Partial<LaneOptions> = {}): Lane {
  return new Lane({
    url,
    what: 'lane',
    who: 'me',
    pooled: false,
    statementTimeoutMs: 0,
    clock: systemClock,
    answerTimeoutMs: 10_000,
    isPatient: true,
    onReadOnly: () => undefined,
    ...options,
  });
}

it('the outcome is unknown of statements that were sent behind one that found the server read-only', async () => {
  const lane = newLane();
  await lane.query('CREATE TABLE behind (n integer)');
  await new Promise((resolve) => setImmediate(resolve));
  const readOnly = lane
    .query("DO $$ BEGIN RAISE EXCEPTION USING ERRCODE = '25006'; END $$", [], 10_000, { behind: true, repeats: true })
    .catch((error: unknown) => error);
  const behind = lane
    .query('INSERT INTO behind SELECT 1 FROM pg_sleep(0.2)', [], 10_000, { behind: true, repeats: true })
    .catch((error: unknown) => error);
  expect(await readOnly).toMatchObject({ kind: 'read-only', rolledBack: true });
  expect(await behind).toMatchObject({ reason: 'STORE_FAILED', rolledBack: false });
  await eventually(async () => (await lane.query('SELECT n FROM behind')).rows.length === 1, {
    what: 'the server has done it',
  });
  await lane.close();
});

it.each([
  [true, 'succeeds'],
  [false, 'fails'],
])('with repeats %s, a statement that once loses a deadlock %s', async (repeats, outcome) => {
  const lane = newLane();
  await lane.query(`CREATE SEQUENCE tries_${repeats}`);
  const text = `DO $$ BEGIN IF nextval('tries_${repeats}') = 1 THEN RAISE EXCEPTION USING ERRCODE = '40P01'; END IF; END $$`;
  const ended = lane.query(text, [], 10_000, { behind: true, repeats });
  expect(
    await ended.then(
      () => 'succeeds',
      () => 'fails',
    ),
  ).toBe(outcome);
  await lane.close();
});

it('drops a read whose turn comes just before its deadline, and answers the next one on the same connection', async () => {
  const clock = new VirtualClock();
  const lane = newLane(server.url, { clock, isPatient: false });
  const pid = async (): Promise<unknown> => (await lane.query('SELECT pg_backend_pid() AS pid')).rows[0]?.['pid'];
  const before = await pid();
  const other = new pg.Client({ connectionString: server.url });
  await other.connect();
  await other.query('SELECT pg_advisory_lock(7)');
  const first = lane.query('SELECT pg_advisory_xact_lock(7)', [], 60_000);
  const late = pid().catch((error: unknown) => error);
  await clock.advance(9_900);
  const fresh = pid();
  await other.end();
  await first;
  expect(await late).toMatchObject({
    rolledBack: true,
    message: expect.stringContaining('earlier calls took too long'),
  });
  expect(await fresh).toBe(before);
  await lane.close();
});

/** Starts a proxy that spoils the setting, so that the server refuses it with the same error as on Windows. */
async function startRefusingProxy(port: number): Promise<number> {
  const proxy = createServer((client) => {
    const upstream = connect(port, '127.0.0.1');
    client.on('data', (bytes) => {
      upstream.write(bytes.toString('latin1').replace('check_interval=2000', 'check_interval=nope'), 'latin1');
    });
    upstream.pipe(client);
    client.on('error', () => undefined).on('close', () => upstream.destroy());
    upstream.on('error', () => client.destroy());
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return (proxy.address() as AddressInfo).port;
}

it('leaves out client_connection_check_interval, and nothing else, for a server that refuses it', async () => {
  const settingsAt = async (port: number): Promise<unknown> => {
    const url = server.url.replace(`:${server.port}`, `:${port}`);
    const options = { url, what: 'test', who: 'test', pooled: false, statementTimeoutMs: 0 };
    const connection = await Connection.make(options, systemClock);
    const text = `SELECT current_setting('client_connection_check_interval') AS check, current_setting('jit') AS jit`;
    const { rows } = await connection.query(text, undefined);
    await connection.close();
    return rows[0];
  };
  expect(await settingsAt(await startRefusingProxy(server.port))).toEqual({ check: '0', jit: 'off' });
  expect(await settingsAt(server.port)).toEqual({ check: '2s', jit: 'off' });
});
