import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler, type SchedulerOptions } from '../../../services/embedded/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { type Certificate, makeServerCertificate } from '../../../shared/access/authority.ts';
import { checkHealth } from '../../../shared/grpc/health-client.ts';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { runSql } from '../../kit/replica-pair.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

let folder: string;
let postgres: Postgres;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'replicas-'));
  postgres = await startPostgres();
});
afterAll(async () => {
  await postgres.stop();
  rmSync(folder, { recursive: true });
});

async function database(name: string): Promise<string> {
  await runSql(postgres.url, `CREATE DATABASE ${name}`);
  return new URL(`/${name}`, postgres.url).href;
}

async function start(postgresUrl: string, options: Partial<SchedulerOptions> = {}): Promise<Scheduler> {
  const settings = { store: 'postgres', postgresUrl, listen: '127.0.0.1:0', consoleListen: 'none' };
  const dataDir = join(folder, newId());
  const scheduler = await Scheduler.start({ dataDir, replicas: true, settings, log: false, ...options });
  onTestFinished(() => scheduler.drain());
  return scheduler;
}

async function store(url: string, ...words: string[]): Promise<void> {
  const settings = ['--store', 'postgres', '--postgres-url', url, '--data-dir', folder];
  expect(await lts(['store', ...words, ...settings])).toMatchObject({ code: 0 });
}

/** Returns the values of the ledger's lines that begin with these words. */
function ledger(words: string): string[] {
  const lines = readFileSync(join(folder, 'ledger'), 'utf8').split('\n');
  return lines.filter((line) => line.startsWith(`${words} `)).map((line) => line.split(' ').slice(2).join(' '));
}

it('a rolling update of three processes under load fails no submit, repeats no job and fires each time once', async () => {
  const url = await database('rolling');
  const launch = async (name: string): Promise<ChildProcess> => {
    const program = fileURLToPath(new URL('replica-app.js', import.meta.url));
    const child = spawn(process.execPath, [program, name, folder, url], { stdio: 'inherit' });
    onTestFinished(() => void child.kill('SIGKILL'));
    await eventually(() => ledger(`accepted ${name}`).length > 10 && ledger(`ran ${name}`).length > 0, {
      everyMs: 100,
    });
    return child;
  };
  const stop = async (child: ChildProcess): Promise<void> => {
    child.kill('SIGTERM');
    expect(await once(child, 'exit')).toEqual([0, null]);
  };
  const old = await Promise.all(['a', 'b', 'c'].map(launch));
  const setUp = await start(url);
  const everySecond = {
    cron_expression: '* * * * * *',
    misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL' },
    rely_on_prev_cycle: false,
  } as const;
  await setUp.client.submit({ task_id: 'tick', node_group: 'shop', type: 'tick', ...everySecond });
  await setUp.drain();
  const renewed: ChildProcess[] = [];
  for (const [at, child] of old.entries()) {
    renewed.push(await launch(`new${at}`));
    await stop(child);
  }

  const [accepted, until] = [ledger('accepted'), Date.now()];
  const fired = (): number[] =>
    ledger('fired')
      .map(Number)
      .filter((at) => at <= until);
  const times = (): number => Math.floor((until - Math.min(...fired())) / 1_000) + 1;
  await eventually(() => new Set([...ledger('ran'), ...accepted]).size === new Set(ledger('ran')).size, {
    everyMs: 100,
  });
  await eventually(() => new Set(fired()).size === times(), { everyMs: 100 });
  await Promise.all(renewed.map(stop));
  expect(ledger('failed')).toEqual([]);
  expect(ledger('ran')).toEqual([...new Set(ledger('ran'))]);
  expect(fired()).toHaveLength(times());
});

it('the port binds one address and takes only certificates of the authority in the store, which adopt replaces', async () => {
  const [url, port] = [await database('guarded'), await lastingPort()];
  const certificate = async (): Promise<Certificate> => {
    const [row] = await runSql<{ body: string }>(url, "SELECT body FROM lts.catalog WHERE kind = 'authority'");
    return makeServerCertificate(JSON.parse(row?.body ?? '') as Certificate, [], Date.now(), 3_600_000);
  };
  /** Whether the server begins HTTP/2. */
  const accepts = (own?: Certificate): Promise<boolean> =>
    new Promise((resolve) => {
      const tls = { cert: own?.certificate, key: own?.key, rejectUnauthorized: false, ALPNProtocols: ['h2'] };
      const socket = connectTls({ host: '127.0.0.1', port, ...tls });
      socket.on('error', () => undefined).on('close', () => resolve(socket.bytesRead > 0));
      socket.once('data', () => socket.destroy());
    });
  const first = await start(url, { replicas: { port } });
  expect(first.address).toBe(`127.0.0.1:${port}`);
  const former = await certificate();
  expect([await accepts(former), await accepts()]).toEqual([true, false]);
  await expect(checkHealth(first.address, '', Date.now() + 60_000)).rejects.toBeInstanceOf(Error);
  if (process.platform === 'linux')
    await expect(once(connect(port, '127.0.0.2'), 'connect')).rejects.toThrow('ECONNREFUSED');
  await first.drain();

  await store(url, 'adopt');
  await start(url, { replicas: { host: '127.0.0.1', port } });
  expect([await accepts(former), await accepts(await certificate())]).toEqual([false, true]);
});

it('a store moves to replicas by set-registry, and further workers come by the address or the gateway', async () => {
  const url = await database('moved');
  const job = { node_group: 'shop', type: 'bill', task_id: 'kept', instance_id: newId() };
  const alone = await start(url, { replicas: false });
  await alone.client.submit(job);
  await alone.drain();
  await expect(start(url)).rejects.toThrow('lts store set-registry --registry postgres');
  await store(url, 'set-registry', '--registry', 'postgres');
  await expect(start(url, { replicas: false })).rejects.toThrow('replicas: true');

  const [a, b] = [await start(url), await start(url, { ports: true })];
  const ran: string[] = [];
  for (const [nodeGroup, address] of Object.entries({ shop: a.address, mail: b.gatewayAddress ?? '' })) {
    const runners = { bill: () => void ran.push(nodeGroup) };
    const worker = new TaskTracker({ trackers: [address], nodeGroup, runners, dataDir: false, log: false });
    onTestFinished(() => worker.drain());
    await worker.start();
  }
  const submit = ['job', 'submit', '--group', 'mail', '--type', 'bill', '--task-id', 'new'];
  expect((await lts([...submit, '--target', b.gatewayAddress ?? ''])).code).toBe(0);
  await eventually(() => ran.toSorted().join() === 'mail,shop');
});

it('a replica warns of a member that it cannot reach, and of no other', async () => {
  const [url, closed] = [await database('apart'), `127.0.0.1:${await lastingPort()}`];
  const warned: string[] = [];
  const listener = ({ message, code }: Error & { code?: string }): void => {
    if (code === 'replica.unreachable') warned.push(message);
  };
  process.on('warning', listener);
  onTestFinished(() => void process.off('warning', listener));
  await start(url);
  await start(url, { log: undefined });
  const env = { LTS_STORE: 'postgres', LTS_REGISTRY: 'postgres', LTS_POSTGRES_URL: url, LTS_DATA_DIR: folder };
  const hidden = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--advertise', closed], env);
  onTestFinished(async () => {
    await hidden.stop();
  });
  await eventually(() => warned.length > 0, { everyMs: 200 });
  expect(warned).toEqual([expect.stringContaining(closed)]);
});

it.each<[Partial<SchedulerOptions>, string]>([
  [{ settings: {} }, "store: 'postgres'"],
  [{ replicas: { host: '0.0.0.0' } }, 'replicas.host'],
  [{ replicas: { port: 70_000 } }, 'replicas.port'],
  [{ replicas: 3 as never }, 'give true'],
])('refuses %j', async (options, text) => {
  await expect(start(postgres.url, options)).rejects.toThrow(text);
});
