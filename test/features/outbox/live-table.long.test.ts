// A relay reads the table into which the application inserts now, or says why it cannot.
import { once } from 'node:events';
import { copyFileSync, renameSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { connectTimeoutMs } from '../../../services/job-client/relay/database/connection.ts';
import { connectPostgres } from '../../../services/job-client/relay/database/postgres-connection.ts';
import { readAddress } from '../../../shared/postgres/address.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { type Recorder, startRecorder } from './recorder.ts';
import {
  createTables,
  type DatabaseKind,
  insertSql,
  openSession,
  type Session,
  startShopDatabase,
} from './shop-database.ts';

let cluster: Cluster;
let recorder: Recorder;

beforeAll(async () => {
  cluster = await Cluster.start();
  recorder = await startRecorder(cluster.addresses, 'shop');
});
afterAll(async () => {
  await recorder.stop();
  await cluster.stop();
});

async function openShop(kind: DatabaseKind): Promise<{ url: string; db: Session }> {
  const database = await startShopDatabase(kind);
  const db = await openSession(database.url);
  onTestFinished(() => db.close().then(() => database.stop()));
  await createTables(db, kind);
  return { url: database.url, db };
}

function startRelay(url: string): ServiceProcess {
  const trackers = cluster.addresses.join();
  const relay = new ServiceProcess(['relay', '--from', url, '--trackers', trackers, '--data-dir', cluster.folder]);
  onTestFinished(() => relay.kill());
  return relay;
}

/** Inserts a job, and waits until it has run and its row has gone. */
async function isRelayed(db: Session, text: string): Promise<boolean> {
  await db.run(insertSql, 'shop', JSON.stringify({ payload_text: text }));
  await eventually(() => recorder.payloads.includes(text), { what: text });
  return eventually(async () => (await db.run('SELECT seq FROM lts_submit')).length === 0);
}

const portOf = (url: string): number => Number(new URL(url).port);
const makeReadOnly = (db: Session, kind: DatabaseKind): Promise<unknown> =>
  kind === 'postgres'
    ? db.run('ALTER SYSTEM SET default_transaction_read_only = on').then(() => db.run('SELECT pg_reload_conf()'))
    : db.run('SET GLOBAL read_only = ON');

it.each<DatabaseKind>(['postgres', 'mariadb', 'mysql'])('leaves a read-only server of %s', async (kind) => {
  const [old, next] = [await openShop(kind), await openShop(kind)];
  const proxy = await TcpProxy.start(portOf(old.url));
  onTestFinished(() => proxy.stop());
  const relay = startRelay(old.url.replace(`127.0.0.1:${portOf(old.url)}`, proxy.connect));
  await isRelayed(old.db, `before ${kind}`);
  await makeReadOnly(old.db, kind);
  // The relay connects again before the address leads to the new server.
  await relay.says('is read-only');
  expect(await lts(['outbox', 'status', '--from', old.url])).toMatchObject({ code: 0 });
  proxy.redirect(portOf(next.url));
  expect(await isRelayed(next.db, `after ${kind}`)).toBe(true);
});

it('follows its address away from a server that still accepts writes', async () => {
  const [old, next] = [await openShop('postgres'), await openShop('postgres')];
  const proxy = await TcpProxy.start(portOf(old.url));
  onTestFinished(() => proxy.stop());
  const relay = startRelay(old.url.replace(`127.0.0.1:${portOf(old.url)}`, proxy.connect));
  await isRelayed(old.db, 'before the move');
  proxy.redirect(portOf(next.url));
  await isRelayed(next.db, 'after the move');
  expect(relay.logged('outbox.failed')).toEqual([]);
}, 180_000);

it('takes the one of several hosts that accepts writes', async () => {
  const [first, second] = [await openShop('postgres'), await openShop('postgres')];
  await makeReadOnly(first.db, 'postgres');
  startRelay(second.url.replace('@', `@127.0.0.1:${portOf(first.url)},`));
  expect(await isRelayed(second.db, 'second host')).toBe(true);
});

it('does not wait for a silent host, and names the error of each host if all fail', async () => {
  const { url } = await openShop('postgres');
  const silent = createServer((socket) => socket.on('error', () => undefined).resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const both = url.replace('@', `@127.0.0.1:${port},`);
  const began = performance.now();
  (await connectPostgres(readAddress(both))).destroy();
  expect(performance.now() - began).toBeLessThan(connectTimeoutMs);

  silent.close();
  await expect(connectPostgres(readAddress(both.replace('//postgres@', '//nobody@')))).rejects.toThrow(
    new RegExp(`${port}: .*ECONNREFUSED.*${portOf(url)}: role "nobody"`),
  );
});

it.each(['DELETE', 'WAL'])(
  'reads an SQLite file that has replaced the former one, with the journal %s',
  async (mode) => {
    const { url, db } = await openShop('sqlite');
    const file = url.slice('sqlite:'.length);
    await db.run(`PRAGMA journal_mode = ${mode}`);
    copyFileSync(file, `${file}.restored`);
    startRelay(url);
    await isRelayed(db, `before ${mode}`);
    // A checkpoint keeps the old pages out of the new file, also if the relay happens to close last.
    await eventually(async () => (await db.run('PRAGMA wal_checkpoint(TRUNCATE)'))[0]?.['busy'] === 0);
    await db.close();
    renameSync(`${file}.restored`, file);
    const restored = await openSession(url);
    onTestFinished(async () => {
      await restored.close();
    });
    await isRelayed(restored, `after ${mode}`);
    expect(await restored.run('PRAGMA integrity_check')).toEqual([{ integrity_check: 'ok' }]);
  },
);

it('fails with the reason while row-level security may hide rows, and works with a policy that shows all', async () => {
  const { url, db } = await openShop('postgres');
  await db.script(`CREATE ROLE narrow LOGIN; GRANT ALL ON lts_submit, lts_outbox_relay TO narrow;
    ALTER TABLE lts_submit ENABLE ROW LEVEL SECURITY; CREATE POLICY some_rows ON lts_submit USING (node_group = 'other');
    CREATE POLICY of_another ON lts_submit TO postgres USING (true)`);
  const narrow = url.replace('//postgres@', '//narrow@');
  const status = async (): Promise<string> => (await lts(['outbox', 'status', '--from', narrow])).err;
  expect(await status()).toContain('row-level security');
  await startRelay(narrow).says('row-level security');

  const session = await openSession(narrow);
  const client = new JobClient({ trackers: cluster.addresses });
  const own = client.relay({ dialect: 'postgres', query: (sql, values) => session.run(sql, ...values) });
  await expect(own.flush()).rejects.toThrow('row-level security');
  await expect(own.status()).rejects.toThrow('row-level security');

  for (const command of ['SELECT', 'UPDATE']) {
    await db.run(`CREATE POLICY may_${command} ON lts_submit FOR ${command} TO narrow USING (true)`);
    await expect(own.flush()).rejects.toThrow('for UPDATE and DELETE');
  }
  expect(await status()).not.toContain('row-level security');
  await client.close();
  await session.close();

  await db.run('CREATE POLICY relay ON lts_submit TO narrow USING (true)');
  await isRelayed(db, 'visible');
  await db.run('CREATE POLICY less ON lts_submit AS RESTRICTIVE USING (seq < 0)');
  expect(await status()).toContain('row-level security');
});

it('cuts a huge name in its log and in the status', async () => {
  const { url, db } = await openShop('sqlite');
  const huge = 'x'.repeat(1_000_000);
  await db.run(insertSql, huge, '{}');
  await db.run(insertSql, 'shop', JSON.stringify({ task_id: huge }));
  await db.run(insertSql, 'shop', JSON.stringify({ instance_id: huge }));
  const relay = startRelay(url);
  await eventually(() => relay.logged('outbox.refused').length === 3);
  expect(relay.output.length).toBeLessThan(10_000);
  expect((await lts(['outbox', 'status', '--from', url])).out.length).toBeLessThan(10_000);
});
