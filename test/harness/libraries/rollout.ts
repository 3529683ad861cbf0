import { join } from 'node:path';
import pg from 'pg';
import { onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { outboxSchema, startRelay } from './outbox.ts';
import type { Program } from './programs.ts';

/** The addresses and the revision of one replica of a guide's service. */
export type Replica = Record<'grpc' | 'json' | 'database' | 'listen' | 'revision', string>;

const total = '12345678901234567890.10';
const placedAt = '2099-03-01T08:00:00.123456+01:00';
/**
 * The trigger records each try, which ON CONFLICT would hide, and holds it while the test has the lock. The key of the
 * orders is checked at the commit, so that a repeated order rolls back after its job was inserted.
 */
const schema = `
CREATE TABLE orders (id int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE invoice (id int PRIMARY KEY, total numeric, placed_at timestamptz, confirmed bool);
INSERT INTO invoice VALUES (-1, 0, '2000-01-01');
CREATE TABLE tries (id int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
  'BEGIN PERFORM pg_advisory_xact_lock_shared(1); INSERT INTO tries VALUES (NEW.id); RETURN NEW; END';
CREATE TRIGGER note BEFORE INSERT ON invoice FOR EACH ROW EXECUTE FUNCTION note()`;

const address = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;

async function serve(...words: string[]): Promise<ServiceProcess> {
  const service = new ServiceProcess(words);
  onTestFinished(() => service.kill());
  await service.address();
  return service;
}

/** Places ten orders, each twice. The second transaction fails. */
async function order(listen: string, first: number): Promise<void> {
  for (let count = 0; count < 20; count++) {
    const body = JSON.stringify({ id: first + (count % 10), total, placed_at: placedAt });
    const reply = await fetch(`http://${listen}/orders`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json' },
    });
    const text = await reply.text();
    if (reply.ok !== count < 10) throw new Error(`request ${count} has the status ${reply.status}: ${text}`);
  }
}

/** Replaces the service and kills the tracker, both while jobs run. Returns the counts of the effects. */
export async function rollOut(folder: string, start: (replica: Replica) => Program): Promise<unknown> {
  const postgres = await startPostgres();
  const db = new pg.Client(postgres.url);
  onTestFinished(() => db.end().then(() => postgres.stop()));
  await db.connect();
  await db.query(schema);
  await db.query(await outboxSchema('postgres'));
  const count = async (rows: string): Promise<number> =>
    Number((await db.query(`SELECT count(*) FROM ${rows}`)).rows[0].count);
  const reaches = (rows: string, wanted: number): Promise<unknown> =>
    eventually(async () => (await count(rows)) === wanted, { what: `${wanted} of ${rows}`, everyMs: 100 });
  const [trackers, grpc, json] = [await address(), await address(), await address()];
  const trackerWords = ['job-tracker', '--listen', trackers, '--data-dir', join(folder, 'tracker')];
  const tracker = await serve(...trackerWords);
  await serve(
    'job-client',
    '--listen',
    grpc,
    '--http-listen',
    json,
    '--trackers',
    trackers,
    '--data-dir',
    join(folder, 'gateway'),
  );
  startRelay(postgres.url, trackers, folder);
  const deploy = async (revision: string): Promise<{ program: Program; listen: string }> => {
    const listen = await address();
    const program = start({ grpc, json, database: postgres.url, listen, revision });
    await eventually(() => program.child.exitCode !== null || fetch(`http://${listen}`).catch(() => false), {
      everyMs: 100,
    });
    if (program.child.exitCode !== null) throw new Error(program.output);
    return { program, listen };
  };
  const holdJobs = async (listen: string, first: number): Promise<void> => {
    await db.query('SELECT pg_advisory_lock(1)');
    await order(listen, first);
    await reaches('pg_locks WHERE NOT granted', 8);
  };

  const old = await deploy('1');
  await holdJobs(old.listen, 0);
  const next = await deploy('2');
  old.program.child.kill('SIGTERM');
  await order(next.listen, 10);
  await db.query('SELECT pg_advisory_unlock(1)');
  await old.program.exited;
  await reaches('invoice WHERE confirmed', 20);

  await holdJobs(next.listen, 20);
  tracker.kill();
  await tracker.exited();
  await db.query('SELECT pg_advisory_unlock(1)');
  await order(next.listen, 30);
  await serve(...trackerWords);
  await reaches('invoice WHERE confirmed', 40);

  await lts(['schedule', 'trigger', '--task-id', 'purge', '--group', 'shop', '--target', grpc]);
  await reaches('invoice', 40);
  next.program.child.kill('SIGTERM');
  await next.program.exited;
  return {
    tries: await count('tries'),
    exact: await count(`invoice WHERE total = ${total} AND placed_at = '${placedAt}'`),
  };
}
