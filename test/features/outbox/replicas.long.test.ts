import { type ChildProcess, fork } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { outboxSchema } from '../../../services/job-client/index.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf, openDatabase, type OutboxDatabase } from '../../kit/outbox-database.ts';
import { startPgBouncer } from '../../kit/pgbouncer.ts';
import { startPostgres } from '../../kit/postgres.ts';
import type { Fault, ReplicaSettings } from './replica.ts';

const suite = new Suite();
const keys = ['anna', 'ben', 'cleo', 'dan', 'eva'];
const cleanUps: (() => unknown)[] = [];

beforeAll(() => suite.start('sqlite'));
afterAll(async () => {
  for (const cleanUp of cleanUps.toReversed()) await cleanUp();
  await suite.stop();
});

interface Replica {
  name: string;
  child: ChildProcess;
  output: string;
}

/** An application with its database, its replicas, and a worker that records each run. */
class Shop {
  readonly replicas = new Set<Replica>();
  /** Task ids of the runs, in the order of their starts. */
  readonly runs: string[] = [];
  readonly db: OutboxDatabase;
  readonly #settings: Omit<ReplicaSettings, 'name' | 'scheduler'>;
  #started = 0;

  constructor(group: string, database: string) {
    this.db = openDatabase(database);
    this.#settings = { database, group, keys, faults: join(suite.folder, `faults-${group}`) };
    cleanUps.push(() => this.db.close());
  }

  async open(): Promise<void> {
    const { group, faults } = this.#settings;
    mkdirSync(faults);
    await this.db.exec(`${outboxSchema(this.db.dialect)}
      CREATE TABLE customers (name text PRIMARY KEY, orders integer);
      CREATE TABLE orders (task text PRIMARY KEY, customer text, place integer);
      INSERT INTO customers VALUES ${keys.map((key) => `('${key}', 0)`).join()}`);
    for (const key of keys) await suite.lts('key', 'limit', group, key, '--in-order');
    await suite.startWorker(group, {
      nodeGroup: group,
      runners: { default: ({ job }) => void this.runs.push(job.taskId) },
    });
  }

  /** Starts a replica. Every second one uses the gateway. */
  start(): Replica {
    const name = `replica${++this.#started}`;
    const scheduler = this.#started % 2 === 0 ? { gateway: suite.address } : { trackers: [suite.trackerAddress] };
    const child = fork(
      new URL('replica.js', import.meta.url),
      [JSON.stringify({ ...this.#settings, name, scheduler })],
      {
        execArgv: [],
        stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
      },
    );
    const replica: Replica = { name, child, output: '' };
    child.stdout?.on('data', (chunk: Buffer) => (replica.output += chunk.toString()));
    cleanUps.push(() => child.kill('SIGKILL'));
    this.replicas.add(replica);
    return replica;
  }

  /** Kills a replica wherever it is, and starts another. */
  replace(replica: Replica): void {
    replica.child.kill('SIGKILL');
    this.replicas.delete(replica);
    this.start();
  }

  /** Causes a fault in the relay that has the lease, and returns its replica. */
  cause(fault: Fault): Promise<Replica> {
    writeFileSync(join(this.#settings.faults, fault), '');
    return eventually(() => [...this.replicas].find(({ output }) => output.includes(fault)), { what: fault });
  }

  /** Waits until a row that is inserted from now on has left the outbox. */
  async relaysNewRows(): Promise<void> {
    const numberOf = async (sql: string): Promise<number> =>
      Number(((await this.db.query(sql, [])) as { n: unknown }[])[0]?.n);
    const last = await eventually(() => numberOf('SELECT max(seq) AS n FROM lts_submit'));
    await eventually(async () => (await numberOf('SELECT min(seq) AS n FROM lts_submit')) > last + 10, { everyMs: 90 });
  }

  /** Ends the orders, and waits until all that the scheduler has accepted has run. */
  async finish(): Promise<void> {
    for (const { child } of this.replicas) child.send('stop');
    await eventually(() => [...this.replicas].every(({ output }) => output.includes('no more orders')));
    await eventually(async () => (await this.db.query('SELECT seq FROM lts_submit', [])).length === 0);
    for (const key of keys) await suite.run(`last-${key}`, { node_group: this.#settings.group, limit_key: key });
  }
}

async function startDatabase(kind: string): Promise<string> {
  if (kind === 'sqlite') return join(suite.folder, 'shop.db');
  const postgres = await startPostgres();
  cleanUps.push(() => postgres.stop());
  if (kind === 'postgres') return postgres.url;
  const pooler = await startPgBouncer(postgres);
  cleanUps.push(() => pooler.stop());
  return pooler.urlOf(postgres.url);
}

it.concurrent.each([
  ['postgres', 3],
  ['pgbouncer', 3],
  ['sqlite', 1],
])('on %s with %i replicas, each committed row is one run, in the order of its key', async (group, count) => {
  const shop = new Shop(group, await startDatabase(group));
  const { db, runs } = shop;
  await shop.open();
  const late = insertOf(db.dialect, [{ task_id: 'late', node_group: group }]);
  // On PostgreSQL, the lowest seq of all commits after many others were relayed.
  const endLate = db.dialect === 'postgres' ? await db.begin(late) : () => db.commit(late);
  for (let index = 0; index < count; index++) shop.start();
  await eventually(() => runs.length > 30);
  expect(runs).not.toContain('late');
  await endLate('COMMIT');
  await eventually(() => runs.includes('late'));

  for (const fault of ['kill-before-delete', 'kill-before-submit'] as const) {
    const killed = await shop.cause(fault);
    await eventually(() => killed.child.signalCode === 'SIGKILL');
    // While the lease runs out, the others die too, most of them inside a transaction.
    for (const replica of Array.from(shop.replicas)) shop.replace(replica);
    await shop.relaysNewRows();
  }

  const paused = await shop.cause('pause-before-submit');
  if (count === 1) shop.start();
  await shop.relaysNewRows();
  paused.output = '';
  paused.child.kill('SIGCONT');
  // It has submitted its page once more.
  await eventually(() => paused.output.includes('deleted by another relay'));
  await shop.finish();

  const orders = (await db.query('SELECT * FROM orders ORDER BY place', [])) as { task: string; customer: string }[];
  const expected = ['late', ...keys.map((key) => `last-${key}`), ...orders.map(({ task }) => task)];
  expect(orders.length).toBeGreaterThan(50);
  expect(runs.toSorted()).toEqual(expected.toSorted());
  for (const key of keys) {
    const tasks = orders.filter(({ customer }) => customer === key).map(({ task }) => task);
    expect(runs.filter((task) => tasks.includes(task))).toEqual(tasks);
  }
});
