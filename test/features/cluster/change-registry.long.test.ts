import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { startPgBouncer } from '../../kit/pgbouncer.ts';
import { lastingPort } from '../../kit/ports.ts';
import { pathWithPostgres, type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { Admin } from '../../harness/cluster/admin.ts';

// Follows "Change the registry" of docs/operations/cluster.md, and the store's commands with --registry postgres.

const onPostgres = ['--registry', 'postgres'];
const storeAt = (url: string): string[] => ['--store', 'postgres', '--postgres-url', url];

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-registry-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function newPostgres(): Promise<Postgres> {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  return server;
}

async function sql(url: string, text: string): Promise<unknown[]> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  const { rows } = await client.query<object>(text);
  await client.end();
  return rows;
}

function service(...args: string[]): ServiceProcess {
  const process = new ServiceProcess(args.includes('--data-dir') ? args : [...args, '--data-dir', newFolder()]);
  onTestFinished(async () => {
    process.kill();
    await process.exited();
  });
  return process;
}

const tracker = (args: string[], listen = '127.0.0.1:0'): ServiceProcess =>
  service('job-tracker', '--listen', listen, '--session-timeout', '4s', ...args);

/** Starts a tracker, and waits until it has taken partitions. */
async function owner(args: string[], listen?: string): Promise<ServiceProcess> {
  const process = tracker(args, listen);
  await process.says('owner.taken');
  return process;
}

async function expectRefused(args: string[], ...texts: string[]): Promise<void> {
  const process = tracker(args);
  expect(await process.exited()).not.toBe(0);
  for (const text of texts) expect(process.output).toContain(text);
  expect(process.logged('owner.taken')).toEqual([]);
}

const store = (...args: string[]): Promise<Ended> => lts(['store', ...args], { env: { PATH: pathWithPostgres() } });
const refusal = (text: string): object => ({ err: expect.stringContaining(text) });

it.each([
  ['postgres', ['none', 'zookeeper', 'postgres', 'none', 'postgres', 'zookeeper', 'none']],
  ['sqlite', ['none', 'zookeeper', 'none']],
] as const)(
  'a store on %s refuses other registries, and changes in each direction under a gateway and a worker',
  async (kind, path) => {
    const zookeeper = await ZooKeeperServer.start();
    onTestFinished(() => zookeeper.stop());
    const place = kind === 'sqlite' ? ['--data-dir', newFolder()] : storeAt((await newPostgres()).url);
    const options = { none: [], zookeeper: ['--zookeeper', zookeeper.connect], postgres: onPostgres };
    const hints = { none: 'without --zookeeper', zookeeper: 'with --zookeeper', postgres: 'with --registry postgres' };
    const [address, gateway] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
    service('job-client', '--listen', gateway, '--trackers', address);
    service(
      'task-tracker',
      '--group',
      'demo',
      '--trackers',
      address,
      '--runners',
      'dist/services/standalone/sample-runners.js',
    );
    for (const [at, name] of path.entries()) {
      const running = await owner([...place, ...options[name]], address);
      const job = ['--task-id', `t${at}`, '--group', 'demo', '--type', 'echo', '--wait', '--target', gateway];
      await eventually(async () => (await lts(['job', 'submit', ...job])).code === 0, {
        what: `a job runs with ${name}`,
      });
      expect((await lts(['cluster', '--target', address])).out).toMatch(new RegExp(`registry kind +${name}`));
      const next = path[at + 1];
      if (next === undefined) break;
      const change = ['set-registry', ...place, ...options[next], ...(next === 'postgres' ? [] : ['--registry', next])];
      await expectRefused([...place, ...options[next]], hints[name], `lts store set-registry --registry ${next}`);
      expect(await store(...change)).toMatchObject(refusal('stop all trackers first'));
      expect(await running.stop()).toBe(0);
      expect(await store(...change)).toMatchObject({
        code: 0,
        out: `the store names the registry ${next} in place of ${name}\n`,
      });
      expect((await store('check', ...place)).out).toMatch(new RegExp(`registry +${next}`));
    }
  },
);

it('a store that names no registry yet is not taken from its holders by --registry postgres, also if it opens late', async () => {
  const server = await newPostgres();
  const place = storeAt(server.url);
  const earlier = await owner([...place, '--node-id', 'earlier']);
  await sql(server.url, 'UPDATE lts.meta SET registry = NULL');
  await expectRefused([...place, ...onPostgres], 'is held by earlier', 'lts store set-registry');
  earlier.kill();

  await server.kill('SIGINT');
  const late = tracker([...place, ...onPostgres]);
  await late.address();
  await server.restart();
  expect(await late.exited()).not.toBe(0);
  expect(late.output).toContain('is held by earlier');

  expect(await store('set-registry', ...place, ...onPostgres, '--force')).toMatchObject({ code: 0 });
  await owner([...place, ...onPostgres]);
});

it('a restored copy forgets the trackers of the original, and clusters in two databases do not see each other', async () => {
  const server = await newPostgres();
  const pooler = await startPgBouncer(server);
  onTestFinished(() => pooler.stop());
  const original = [...storeAt(pooler.urlOf(server.url)), '--postgres-pooled', ...onPostgres];
  const first = await owner([...original, '--node-id', 'first']);
  const second = await owner([...original, '--node-id', 'second']);
  await expectRefused([...original, '--cluster', 'other'], 'is of cluster "default", not "other"');
  expect(await store('adopt', ...storeAt(server.url))).toMatchObject(refusal('first (0.'));
  expect(await store('migrate', ...original)).toMatchObject({ code: 0 });

  const [file, copy] = [join(newFolder(), 'backup'), server.url.replace(/postgres$/, 'copy')];
  expect(await store('backup', ...storeAt(server.url), '--file', file)).toMatchObject({ code: 0 });
  await sql(server.url, 'CREATE DATABASE copy');
  execFileSync('pg_restore', ['--dbname', copy, file], { env: { PATH: pathWithPostgres() } });
  // The leases in the backup run out.
  await eventually(async () => (await store('adopt', ...storeAt(copy), ...onPostgres)).code === 0);
  expect(await sql(copy, 'SELECT path FROM lts.registry_document')).toEqual([{ path: 'store' }]);
  const restored = await owner([...storeAt(copy), ...onPostgres, '--node-id', 'restored']);

  const trackersOf = async (process: ServiceProcess): Promise<string> => {
    const admin = new Admin(await process.address());
    const { map } = await admin.cluster().finally(() => admin.close());
    return map?.trackers.map(({ node_id }) => node_id).join() ?? '';
  };
  expect([await trackersOf(restored), await trackersOf(first)]).toEqual(['restored', 'first,second']);
  first.kill();
  await eventually(async () => (await trackersOf(second)) === 'second', { what: 'a failover behind the pooler' });
});

it('an SQLite store is copied into a database on which a tracker has run, and takes the registry of its next tracker', async () => {
  const [data, place] = [['--data-dir', newFolder()], storeAt((await newPostgres()).url)];
  await expectRefused([...data, ...onPostgres], 'needs --store postgres');
  await (await owner(data)).stop();
  await (await owner([...place, ...onPostgres])).stop();
  expect(await store('copy', ...data, ...place, ...onPostgres)).toMatchObject({ code: 0 });
  await owner([...place, ...onPostgres]);
});
