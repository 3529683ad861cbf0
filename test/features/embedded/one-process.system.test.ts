import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { openDatabase, type OutboxDatabase } from '../../kit/outbox-database.ts';
import { type PgBouncer, startPgBouncer } from '../../kit/pgbouncer.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { runSql } from '../../kit/replica-pair.ts';

let folder: string;
let postgres: Postgres;
let pooler: PgBouncer;
let db: OutboxDatabase;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'one-process-'));
  postgres = await startPostgres();
  pooler = await startPgBouncer(postgres, 'admin_users = postgres');
  db = openDatabase(postgres.url);
});
afterAll(async () => {
  await db.close();
  await pooler.stop();
  await postgres.stop();
  rmSync(folder, { recursive: true });
});

const refusal = { reason: 'STORE_LOCKED', message: expect.stringContaining('replicas: true') };
const anyPorts = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };

const settingsOf = (isPooled: boolean): Record<string, unknown> => ({
  store: 'postgres',
  postgresUrl: isPooled ? pooler.urlOf(postgres.url) : postgres.url,
  lockWait: '100ms',
  ...anyPorts,
});

async function start(settings: Record<string, unknown>, ports = false): Promise<Scheduler> {
  const workers = { shop: { bill: () => 'billed' } };
  const lts = await Scheduler.start({ dataDir: join(folder, newId()), workers, settings, ports, log: false });
  onTestFinished(() => lts.drain());
  return lts;
}

async function bill({ client }: Scheduler): Promise<string> {
  const job = { instance_id: newId(), task_id: newId(), node_group: 'shop', type: 'bill' };
  return (await eventually(() => client.run(job).catch(() => undefined))).message;
}

async function untilLocks(count: number): Promise<void> {
  const sql = "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted AND objid = x'6c747365'::int";
  await eventually(async () => (await Promise.resolve(db.query(sql, [])).catch(() => undefined))?.length === count);
}

describe.each([false, true])('embedded schedulers on one PostgreSQL (pooled: %s)', (isPooled) => {
  it('are refused but for one, which goes on', async () => {
    await untilLocks(0);
    const settings = settingsOf(isPooled);
    const starts = await Promise.allSettled([start(settings), start(settings)]);
    expect(starts.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: refusal }]);
    await expect(start(settings, true)).rejects.toMatchObject(refusal);
    for (const each of starts) if (each.status === 'fulfilled') expect(await bill(each.value)).toBe('billed');
  });

  it('are refused while the first one reconnects', async () => {
    await untilLocks(0);
    const first = await start(settingsOf(isPooled));
    await bill(first);
    await db.query(
      "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name LIKE 'lts/lock/%'",
      [],
    );
    await expect(start(settingsOf(isPooled))).rejects.toMatchObject(refusal);
    expect(await bill(first)).toBe('billed');
  });

  it('start after a kill of the former one', async () => {
    const settings = { ...settingsOf(isPooled), lockWait: '2m' };
    const program = `import { Scheduler } from '${new URL('../../../services/embedded/index.js', import.meta.url).href}';
      await Scheduler.start(${JSON.stringify({ dataDir: join(folder, newId()), settings })});
      setInterval(() => console.log('started'), 100);`;
    const former = spawn(process.execPath, ['--input-type=module', '-e', program]);
    onTestFinished(() => void former.kill('SIGKILL'));
    await once(former.stdout, 'data');
    await expect(start(settingsOf(isPooled))).rejects.toMatchObject(refusal);
    former.kill('SIGKILL');
    expect(await bill(await start(settings))).toBe('billed');
  });
});

it.each(['sqlite', 'postgres'])('a scheduler on %s waits beyond lockWait while the first one drains', async (store) => {
  const options = {
    dataDir: join(folder, newId()),
    settings: store === 'sqlite' ? {} : settingsOf(true),
    log: false as const,
  };
  let finish: (() => void) | undefined;
  const runners = { hold: () => new Promise<void>((resolve) => (finish = resolve)) };
  const first = await Scheduler.start({ ...options, workers: [{ nodeGroup: 'slow', runners, graceMs: 180_000 }] });
  onTestFinished(() => first.drain());
  onTestFinished(() => finish?.());
  await first.client.submit({ task_id: 'held', node_group: 'slow', type: 'hold' });
  await eventually(() => finish);
  await expect(Scheduler.start(options)).rejects.toMatchObject(refusal);
  void first.drain();
  const second = Scheduler.start(options);
  expect(await Promise.race([second, sleep(1_500, 'waits')])).toBe('waits');
  finish?.();
  const next = await second;
  onTestFinished(() => next.drain());
  const { instances } = await eventually(() => next.client.list({ node_group: 'slow' }));
  expect(instances).toMatchObject([{ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 1 }]);
});

it('a scheduler opens no port, and lets its pooler pause', async () => {
  const ports = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPServerWrap').length;
  const before = ports();
  const lts = await start(settingsOf(true));
  await bill(lts);
  expect(ports()).toBeLessThanOrEqual(before);
  for (const command of ['PAUSE', 'RESUME'])
    await runSql(new URL('/pgbouncer', pooler.urlOf(postgres.url)).href, command);
  expect(await bill(lts)).toBe('billed');
});

it('the lock of 0.23.0 refuses a scheduler before that changes the schema', async () => {
  await runSql(postgres.url, 'CREATE DATABASE older');
  const url = new URL('/older', postgres.url).href;
  const holder = new pg.Client({ connectionString: url });
  await holder.connect();
  await holder.query("BEGIN; SELECT pg_advisory_xact_lock(x'6c747365'::int)");
  for (const postgresUrl of [url, pooler.urlOf(url)])
    await expect(start({ ...settingsOf(false), postgresUrl })).rejects.toMatchObject(refusal);
  expect(await runSql(url, "SELECT to_regnamespace('lts') AS schema")).toEqual([{ schema: null }]);
  await holder.end();
  expect(await bill(await start({ ...settingsOf(false), postgresUrl: url, lockWait: '2m' }))).toBe('billed');
});

it('one of two schedulers that start before their database works, and has the lock again after its restart', async () => {
  const settings = settingsOf(false);
  await postgres.kill('SIGINT');
  const [a, b] = await Promise.all([start(settings), start(settings)]);
  const survivor = Promise.race([a.closed.catch(() => b), b.closed.catch(() => a)]) as Promise<Scheduler>;
  await postgres.restart();
  expect(await bill(await survivor)).toBe('billed');
  await expect(Promise.race([a.closed, b.closed])).rejects.toMatchObject(refusal);

  await postgres.kill('SIGINT');
  await postgres.restart();
  await untilLocks(1);
  await expect(start(settings)).rejects.toMatchObject(refusal);
  expect(await bill(await survivor)).toBe('billed');
});
