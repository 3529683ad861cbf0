// Relays, the scheduler and the database are killed while an application commits and rolls back orders.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { startRecorder } from './recorder.ts';
import { createTables, type DatabaseKind, insertSql, openSession, startShopDatabase } from './shop-database.ts';

const keys = ['anna', 'ben', '陈静'];
let cluster: Cluster;

beforeAll(async () => {
  cluster = await Cluster.start();
});
afterAll(() => cluster.stop());

/** Places orders until the signal. Every fifth is rolled back, and every seventh loses its connection before the commit. */
async function placeOrders(url: string, group: string, signal: AbortSignal): Promise<void> {
  for (let number = 1; !signal.aborted; number++) {
    const key = keys[number % keys.length] ?? '';
    // While the database is down, nobody can order.
    const session = await openSession(url).catch(() => undefined);
    try {
      await session?.run('BEGIN');
      await session?.run('INSERT INTO orders VALUES (?)', String(number));
      await session?.run(insertSql, group, JSON.stringify({ payload_text: String(number), limit_key: key }));
      if (number % 7 !== 0) await session?.run(number % 5 === 0 ? 'ROLLBACK' : 'COMMIT');
    } catch {
      // The table of orders says whether this one was committed.
    }
    await session?.close();
    await systemClock.sleep(25);
  }
}

it.each<DatabaseKind>(['sqlite', 'postgres', 'mariadb', 'mysql'])(
  'on %s, each committed row is one run, in the order of its key',
  async (kind) => {
    const database = await startShopDatabase(kind);
    onTestFinished(() => database.stop());
    const setup = await openSession(database.url);
    await createTables(setup, kind);
    await setup.run('CREATE TABLE orders (id integer PRIMARY KEY)');
    await setup.close();
    await lts(['queue', 'limit', kind, '--key-in-order', '--target', cluster.addresses.join()]).then(({ err }) =>
      expect(err).toBe(''),
    );
    const { payloads: runs, stop } = await startRecorder(cluster.addresses, kind);
    onTestFinished(stop);
    const startRelay = (): ServiceProcess => {
      const relay = new ServiceProcess([
        'relay',
        '--from',
        database.url,
        '--trackers',
        cluster.addresses.join(),
        '--data-dir',
        cluster.folder,
      ]);
      onTestFinished(() => relay.kill());
      return relay;
    };
    const runsMore = (): Promise<boolean> => {
      const count = runs.length;
      return eventually(() => runs.length > count + 20, { what: 'further jobs run' });
    };
    const tracker = cluster.tracker('a');
    const ordering = new AbortController();
    onTestFinished(() => ordering.abort());
    const orders = placeOrders(database.url, kind, ordering.signal);
    let relays = [startRelay(), startRelay()];
    await runsMore();

    // The relay sends its page to a paused tracker, and dies before it can delete the rows.
    tracker.process.pause();
    await eventually(() => relays.some((relay) => relay.logged('outbox.postponed').length > 0));
    for (const relay of relays) relay.kill();
    tracker.process.resume();
    relays = [startRelay(), startRelay()];
    await runsMore();

    await tracker.kill();
    await eventually(() => relays.some((relay) => relay.logged('outbox.postponed').length > 0));
    await tracker.start();
    await runsMore();

    if (database.kill !== undefined) {
      await database.kill();
      await eventually(() => relays.every((relay) => relay.logged('outbox.failed').length > 0));
      await database.restart?.();
      await runsMore();
      // A relay that is paused inside a statement on SQLite would lock the file.
      for (const relay of relays) relay.pause();
      startRelay();
      await runsMore();
      for (const relay of relays) relay.resume();
      await runsMore();
    }

    ordering.abort();
    await orders;
    const db = await openSession(database.url);
    onTestFinished(async () => {
      await db.close();
    });
    await eventually(async () => (await db.run('SELECT seq FROM lts_submit')).length === 0);
    // Each key keeps its order, so these run after all that the scheduler has accepted.
    for (const key of keys) await db.run(insertSql, kind, JSON.stringify({ payload_text: 'last', limit_key: key }));
    await eventually(() => runs.filter((each) => each === 'last').length === keys.length);
    const committed = (await db.run<{ id: number }>('SELECT id FROM orders ORDER BY id')).map(({ id }) => id);
    expect(committed.length).toBeGreaterThan(60);
    for (const index of keys.keys()) {
      const ofKey = (numbers: number[]): number[] => numbers.filter((number) => number % keys.length === index);
      expect(ofKey(runs.map(Number))).toEqual(ofKey(committed));
    }
  },
);
