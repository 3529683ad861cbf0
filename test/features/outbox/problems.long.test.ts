import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { createTables, insertSql, openSession, startShopDatabase } from './shop-database.ts';

it('refused rows, old rows and a relay that has stopped each cause a notice, until a relay runs or the outbox is retired', async () => {
  const cluster = await Cluster.start({ trackerArgs: ['--channel-targets', '127.0.0.1'] });
  onTestFinished(() => cluster.stop());
  const hook = await startNoticeReceiver('webhook');
  onTestFinished(() => hook.stop());
  const database = await startShopDatabase('sqlite');
  const db = await openSession(database.url);
  onTestFinished(() => db.close().then(() => database.stop()));
  await createTables(db, 'sqlite');
  const run = async (...words: string[]): Promise<string> =>
    (await lts([...words, '--target', cluster.addresses.join()])).out;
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
  const notices = (): string => hook.requests.map(({ body }) => body).join();
  const told = (kind: string): Promise<boolean> =>
    eventually(() => notices().includes(kind), { what: kind, timeoutMs: 600_000 });
  await run('alert', 'setup', 'ops', '--format', 'webhook', '--url', hook.url);
  await run('queue', 'limit', 'full', '--backlog', '1');

  await db.run(insertSql, 'shop', '{"confidential_field":1}');
  for (const task of ['fits', 'waits']) await db.run(insertSql, 'full', JSON.stringify({ task_id: task }));
  await db.run('UPDATE lts_submit SET created_at = created_at - 600000');
  const relay = startRelay();
  await told('OUTBOX_REFUSED');
  await told('OUTBOX_OLD');
  expect(notices()).not.toMatch(/confidential_field|RELAY_GONE/);

  await relay.stop();
  await told('RELAY_GONE');
  await db.run('DELETE FROM lts_submit');
  const next = startRelay();
  const isQuiet = async (): Promise<boolean> => !/outbox/i.test(await run('problem', 'list'));
  await eventually(isQuiet, { everyMs: 1_000 });

  await next.stop();
  await eventually(async () => /critical.*No relay reads/i.test(await run('problem', 'list')), { everyMs: 1_000 });
  expect(await run('outbox', 'retire', database.url.slice('sqlite:'.length))).toContain('is retired');
  await eventually(isQuiet, { everyMs: 1_000 });
});

it('each schema of a database in LATIN1 is an outbox of its own, and an error that it cannot store blocks no row', async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  const server = await startShopDatabase('postgres');
  onTestFinished(() => server.stop());
  const admin = await openSession(server.url);
  await admin.run("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
  await admin.close();
  const counts = { eu: 1, us: 2 };
  for (const [schema, count] of Object.entries(counts)) {
    const url = new URL(server.url);
    url.pathname = '/latin';
    url.searchParams.set('options', `-csearch_path=${schema}`);
    const db = await openSession(url.href);
    await db.run(`CREATE SCHEMA ${schema}`);
    await createTables(db, 'postgres');
    for (let at = 0; at < count; at++) await db.run(insertSql, 'shop', '{"delay":"\\u5317\\u4eac"}');
    await db.run(insertSql, 'shop', '{"type":"mail"}');
    const trackers = cluster.addresses.join();
    const relay = new ServiceProcess([
      'relay',
      '--from',
      url.href,
      '--trackers',
      trackers,
      '--data-dir',
      cluster.folder,
    ]);
    onTestFinished(() => relay.kill());
    await eventually(async () => (await db.run('SELECT seq FROM lts_submit WHERE error IS NULL')).length === 0);
    await db.close();
  }
  const problems = async (): Promise<string> =>
    (await lts(['problem', 'list', '--target', cluster.addresses.join()])).out;
  const isListed = (text: string): boolean =>
    /latin\/eu has 1 refused/.test(text) && /latin\/us has 2 refused/.test(text);
  expect(await eventually(async () => isListed(await problems()), { everyMs: 1_000 })).toBe(true);
});
