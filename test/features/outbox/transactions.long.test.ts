// The transactions of an application have the same outcomes with a relay as without one.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { startRecorder } from './recorder.ts';
import {
  createTables,
  type DatabaseKind,
  insertSql,
  openSession,
  type Session,
  startShopDatabase,
} from './shop-database.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await Cluster.start();
});
afterAll(() => cluster.stop());

const serializable = 'ALTER DATABASE postgres SET default_transaction_isolation = serializable';

async function openShop(kind: DatabaseKind, setting: string): Promise<{ url: string; open: () => Promise<Session> }> {
  const database = await startShopDatabase(kind);
  onTestFinished(() => database.stop());
  const open = async (): Promise<Session> => {
    const session = await openSession(database.url);
    onTestFinished(async () => {
      await session.close();
    });
    return session;
  };
  const db = await open();
  await createTables(db, kind);
  await db.script(
    'CREATE TABLE orders (id integer); CREATE TABLE prices (cents integer); INSERT INTO prices VALUES (1)',
  );
  await db.script(setting);
  return { url: database.url, open };
}

function startRelay(url: string): void {
  const trackers = cluster.addresses.join();
  const relay = new ServiceProcess(['relay', '--from', url, '--trackers', trackers, '--data-dir', cluster.folder]);
  onTestFinished(() => relay.kill());
}

it.each<[DatabaseKind, string]>([
  ['sqlite', 'PRAGMA journal_mode = WAL'],
  ['sqlite', 'PRAGMA journal_mode = DELETE'],
  ['postgres', serializable],
  ['mariadb', 'SET GLOBAL autocommit = 0; SET GLOBAL TRANSACTION ISOLATION LEVEL SERIALIZABLE'],
])('every order on %s commits and runs once after %s', async (kind, setting) => {
  const { url, open } = await openShop(kind, setting);
  const db = await open();
  const group = `shop-${kind}-${setting.length}`;
  const { payloads, stop } = await startRecorder(cluster.addresses, group);
  onTestFinished(stop);
  let placed = 0;
  const placeOrder = async (): Promise<void> => {
    await db.run('BEGIN');
    await db.run('SELECT count(*) FROM orders');
    await db.run('INSERT INTO orders VALUES (?)', String(++placed));
    await db.run(insertSql, group, JSON.stringify({ payload_text: String(placed) }));
    await db.run('COMMIT');
  };
  while (placed < 50) await placeOrder();
  startRelay(url);
  await eventually(() => placeOrder().then(() => payloads.length > 300), { everyMs: 5 });
  await eventually(() => payloads.length >= placed);
  const orders = await db.run<{ id: number }>('SELECT id FROM orders ORDER BY id');
  expect(orders).toHaveLength(placed);
  expect(payloads.map(Number).toSorted((a, b) => a - b)).toEqual(orders.map(({ id }) => id));
});

it('a serializable transaction that has read a changed row commits, although a relay polls before its commit', async () => {
  const { url, open } = await openShop('postgres', serializable);
  const [db, other] = [await open(), await open()];
  const lastPoll = async (): Promise<unknown> =>
    (await other.run("SELECT query_start::text AS at FROM pg_stat_activity WHERE application_name = 'lts-relay'"))[0]?.[
      'at'
    ];
  const placeOrder = async (beforeCommit: () => Promise<void>): Promise<string> => {
    await db.run('BEGIN');
    await db.run('SELECT cents FROM prices');
    await other.run('UPDATE prices SET cents = cents + 1');
    await db.run(insertSql, 'unserved', '{}');
    await beforeCommit();
    return db.run('COMMIT').then(() => 'committed', String);
  };
  const without = await placeOrder(async () => undefined);
  startRelay(url);
  await eventually(async () => (await other.run('SELECT seq FROM lts_submit')).length === 0);
  const withRelay = await placeOrder(async () => {
    const polls = new Set<unknown>();
    await eventually(async () => polls.add(await lastPoll()).size > 8);
  });
  expect([without, withRelay]).toEqual(['committed', 'committed']);
});

it('a relay on the driver of the application refuses a serializable session, and takes another', async () => {
  const { open } = await openShop('postgres', serializable);
  const db = await open();
  await db.run(insertSql, 'unserved', '{}');
  const client = new JobClient({ trackers: cluster.addresses });
  onTestFinished(() => client.close());
  const relay = client.relay({ dialect: 'postgres', query: (sql, values) => db.run(sql, ...values) });
  await expect(relay.flush()).rejects.toThrow('default_transaction_isolation');
  await db.run("SET default_transaction_isolation = 'read committed'");
  await relay.flush();
  expect(await db.run('SELECT seq FROM lts_submit')).toEqual([]);
});
