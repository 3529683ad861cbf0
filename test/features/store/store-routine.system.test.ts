/** Maintenance of a PostgreSQL, and its permanent and passing errors. Each test has a database of one server. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import type { ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { newId } from '../../../shared/ids.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, postgresPrograms, startPostgres, startStandby } from '../../kit/postgres.ts';
import { ReplicaPair, runSql } from '../../kit/replica-pair.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

let folder: string;
let server: Postgres;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'store-routine-'));
  server = await startPostgres({ settings: { wal_level: 'logical', wal_retrieve_retry_interval: '50ms' } });
  await runSql(server.url, 'CREATE ROLE app LOGIN');
});
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

const urlOf = (name: string, { port }: Postgres = server, user = 'postgres'): string =>
  `postgres://${user}@127.0.0.1:${port}/${name}`;

async function database(name: string, on = server): Promise<string> {
  await runSql(on.url, `CREATE DATABASE ${name} OWNER app`);
  return urlOf(name, on);
}

/** Starts a scheduler, and lets it run a job. */
async function start(postgresUrl: string, more: object = {}, data = newId()): Promise<Scheduler> {
  const settings = { store: 'postgres', postgresUrl, partitions: 2, ...more };
  const workers = { shop: { bill: () => 'billed' } };
  const scheduler = await Scheduler.start({ dataDir: join(folder, data), settings, workers, log: false });
  onTestFinished(() => scheduler.drain());
  const { message } = await scheduler.client.run({ task_id: newId(), node_group: 'shop', type: 'bill' });
  expect(message).toBe('billed');
  return scheduler;
}

function call<Name extends UnaryName>({ address }: Scheduler, name: Name, request = {}): Promise<ResponseOf<Name>> {
  const { path, requestSerialize, responseDeserialize } = methodNamed(name);
  return new Promise((resolve, reject) => {
    openClient(Client, address).makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, reply) =>
      error ? reject(error) : resolve(reply as ResponseOf<Name>),
    );
  });
}

async function warnings(scheduler: Scheduler): Promise<string[]> {
  return (await call(scheduler, 'AdminService/GetCluster')).store_warnings.map(({ reason }) => reason);
}

function problemOf(scheduler: Scheduler, kind: string): Promise<{ severity: string; subject: string }> {
  const list = (): Promise<ResponseOf<'AlertService/ListProblems'>> => call(scheduler, 'AlertService/ListProblems');
  return eventually(async () => (await list()).problems.find((each) => each.kind === kind), { everyMs: 200 });
}

async function adopt(url: string, data: string): Promise<void> {
  const store = ['--store', 'postgres', '--postgres-url', url, '--data-dir', join(folder, data)];
  expect(await lts(['store', 'adopt', ...store])).toMatchObject({ code: 0 });
}

it('a replica is information, a switchover after a clean stop a warning and a restore critical, until acknowledged', async () => {
  const url = await database('switched');
  const pair = await ReplicaPair.start(server);
  onTestFinished(() => pair.stop());
  const before = await start(url);
  expect((await call(before, 'AdminService/GetCluster')).degraded).toBe(false);
  expect((await problemOf(before, 'REPLICA_ASYNC')).severity).toBe('info');
  await before.drain();
  await pair.lag();
  await runSql(pair.standby.url, 'SELECT pg_promote(true, 180)');

  const moved = await start(urlOf('switched', pair.standby));
  expect(await warnings(moved)).toEqual(['STORE_MOVED']);
  const { severity, subject } = await problemOf(moved, 'STORE_MOVED');
  expect(severity).toBe('warning');
  await moved.drain();

  await adopt(urlOf('switched', pair.standby), 'operator');
  const restored = await start(urlOf('switched', pair.standby));
  expect((await problemOf(restored, 'STORE_REWOUND')).severity).toBe('critical');
  expect(await call(restored, 'AlertService/AcknowledgeRewind', { subject })).toEqual({ acknowledged: 1 });
  expect(await warnings(restored)).toEqual(['STORE_REWOUND']);
  expect(await call(restored, 'AlertService/AcknowledgeRewind')).toEqual({ acknowledged: 1 });
  expect(await warnings(restored)).toEqual([]);
});

it('a restart is nothing, although the server begins or ceases to show its log', async () => {
  const url = await database('hosted');
  const right = 'EXECUTE ON FUNCTION pg_current_wal_lsn()';
  for (const [change, hasTimeline] of [
    [`REVOKE ${right} FROM PUBLIC`, false],
    [`GRANT ${right} TO PUBLIC`, true],
    [`REVOKE ${right} FROM PUBLIC`, true],
  ] as const) {
    await runSql(url, change);
    const scheduler = await start(urlOf('hosted', server, 'app'));
    expect(await warnings(scheduler)).toEqual([]);
    await scheduler.drain();
    expect(await runSql(url, "SELECT lineage LIKE '%/%' AS has FROM lts.meta")).toEqual([{ has: hasTimeline }]);
  }
});

it('a promotion concerns no other store, and adopt alone accepts a copy from before it on every host', async () => {
  const original = await database('copied');
  await (await start(original)).drain();
  const promoted = await startStandby(server);
  onTestFinished(() => promoted.stop());
  await runSql(promoted.url, 'SELECT pg_promote(true, 180)');
  await (await start(urlOf('copied', promoted), {}, 'staging')).drain();
  const check = ['store', 'check', '--store', 'postgres', '--data-dir', join(folder, 'staging'), '--postgres-url'];
  expect((await lts([...check, original])).out).toContain('former primary');

  await adopt(original, 'another-host');
  expect((await lts([...check, original])).out).not.toContain('former primary');
  await (await start(original, {}, 'staging')).drain();
  await start(await database('empty'), {}, 'staging');
});

it('a role without DDL runs a migrated store, and a logical cutover after a clean stop is a warning', async () => {
  const [blue, green] = [await database('blue'), await database('green')];
  const fixed = { postgresFixedSchema: true };
  await expect(start(blue, fixed)).rejects.toThrow('lts store migrate');
  await expect(start(blue, { ...fixed, retentionSize: '1GB' })).rejects.toThrow('retentionSize');
  await lts(['store', 'migrate', '--store', 'postgres', '--postgres-url', blue], { env: { LTS_PARTITIONS: '2' } });
  await runSql(
    blue,
    `GRANT USAGE ON SCHEMA lts TO app; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA lts TO app;
     GRANT ALL ON ALL SEQUENCES IN SCHEMA lts TO app; CREATE PUBLICATION everything FOR ALL TABLES`,
  );
  const schema = execFileSync(join(postgresPrograms(), 'pg_dump'), ['--schema-only', '--schema=lts', blue]);
  execFileSync(join(postgresPrograms(), 'psql'), ['--quiet', green], { input: schema });
  // Within one server, a subscription cannot make its own slot.
  await runSql(blue, "SELECT pg_create_logical_replication_slot('cutover', 'pgoutput')");
  await runSql(
    green,
    `CREATE SUBSCRIPTION cutover CONNECTION '${blue}' PUBLICATION everything WITH (create_slot = off)`,
  );
  const isCopied = async (rest: string): Promise<boolean> => (await runSql(green, `SELECT FROM ${rest}`)).length === 0;
  await eventually(() => isCopied("pg_subscription_rel WHERE srsubstate <> 'r'"), { everyMs: 200 });

  const before = await start(urlOf('blue', server, 'app'), fixed);
  expect(await warnings(before)).toEqual([]);
  await before.drain();
  await eventually(() => isCopied('lts.ownership WHERE epoch = 0 OR node_id IS NOT NULL'));
  await runSql(green, 'ALTER SUBSCRIPTION cutover DISABLE');
  const sequences = `SELECT format('SELECT setval(%L, %s);', 'lts.' || sequencename, last_value) AS sql
    FROM pg_sequences WHERE schemaname = 'lts' AND last_value IS NOT NULL`;
  for (const { sql } of await runSql<{ sql: string }>(blue, sequences)) await runSql(green, sql);
  const after = await start(green);
  expect(await warnings(after)).toEqual(['STORE_MOVED']);
  expect((await after.client.list({ node_group: 'shop' })).instances).toHaveLength(2);
});

it.each([
  ['dropped', 'postgres', 'DROP DATABASE dropped WITH (FORCE)'],
  ['emptied', 'emptied', 'ALTER SCHEMA lts RENAME TO former'],
  ['replaced', 'replaced', `UPDATE lts.meta SET store_id = '${newId()}'`],
])('a scheduler ends and says why when its database is %s', async (name, from, change) => {
  const { closed } = await start(await database(name));
  await Promise.all([expect(closed).rejects.toThrow(`/${name} is gone`), runSql(urlOf(from), change)]);
});

it('a tracker with tokens and a scheduler wait for their database and say why; the tracker exits when it is gone', async () => {
  const [url, other, probes] = [await database('late'), await database('later'), `127.0.0.1:${await lastingPort()}`];
  await createAccess(join(folder, 'access'), {});
  await server.kill('SIGINT');
  const tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--probe-listen', probes], {
    LTS_STORE: 'postgres',
    LTS_POSTGRES_URL: url,
    LTS_DATA_DIR: join(folder, 'late'),
    LTS_ACCESS: join(folder, 'access', 'tracker'),
  });
  onTestFinished(() => tracker.kill());
  const status = async (path: string): Promise<number> => (await fetch(`http://${probes}/${path}`)).status;
  await tracker.says('ECONNREFUSED');
  expect([await status('healthz'), await status('readyz')]).toEqual([200, 503]);

  const warned: string[] = [];
  const listener = ({ message }: Error): void => void warned.push(message);
  process.on('warning', listener);
  onTestFinished(() => void process.off('warning', listener));
  const settings = { store: 'postgres', postgresUrl: other };
  const scheduler = await Scheduler.start({ dataDir: join(folder, 'later'), settings });
  onTestFinished(() => scheduler.drain());
  await eventually(() => warned.join().includes('ECONNREFUSED'));

  await server.restart();
  await eventually(async () => (await status('readyz')) === 200);
  await runSql(server.url, 'DROP DATABASE late WITH (FORCE)');
  await runSql(server.url, 'CREATE DATABASE late');
  expect([await tracker.exited(), tracker.output]).toEqual([70, expect.stringContaining('/late is gone')]);
});
