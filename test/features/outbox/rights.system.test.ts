// System parts: none.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { startRecorder } from './recorder.ts';
import { createTables, insertSql, openSession, type Session, startShopDatabase } from './shop-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-relay-rights-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Opens a database with these rows, until the end of the test. */
async function databaseWith(...rows: [group: string, job: object][]): Promise<{ url: string; db: Session }> {
  const database = await startShopDatabase('sqlite');
  const db = await openSession(database.url);
  onTestFinished(() => db.close().then(() => database.stop()));
  await createTables(db, 'sqlite');
  for (const [group, job] of rows) await db.run(insertSql, group, JSON.stringify(job));
  return { url: database.url, db };
}

/** Waits until no row waits, and returns the errors of the rows that remain. */
async function errorsOf(db: Session): Promise<unknown[]> {
  await eventually(async () => (await db.run('SELECT seq FROM lts_submit WHERE error IS NULL')).length === 0);
  return (await db.run('SELECT error FROM lts_submit ORDER BY seq')).map((row) => row['error']);
}

const stepIn = (group: string, job: object): object => ({
  workflow: { steps: [{ name: 'only', job: { node_group: group, ...job } }] },
});

it('a row can do only what its relay may, and its refusal becomes a problem', async () => {
  const access = join(folder, 'access');
  const marker = join(folder, 'script-has-run');
  const script = { script: { program: 'touch', arguments: [marker] } };
  await lts(['access', 'init', '--dir', access]);
  const builtIn = await databaseWith(
    ['shop', script],
    ['shop', stepIn('shop', script)],
    ['billing', { type: 'mail' }],
    ['shop', stepIn('billing', { type: 'mail' })],
    ['shop-eu', { payload_text: 'built-in' }],
  );
  const tracker = `127.0.0.1:${await lastingPort()}`;
  const standalone = new ServiceProcess([
    ...['standalone', '--listen', '127.0.0.1:0', '--tracker-listen', tracker, '--console-listen', 'none'],
    ...['--data-dir', join(folder, 'data'), '--access', access, '--group', 'shop', '--allow-programs', 'touch'],
    ...['--outbox', builtIn.url, '--outbox-groups', 'shop,shop-*'],
  ]);
  onTestFinished(async () => {
    await standalone.stop();
  });
  const gateway = await standalone.address();
  const recorder = await startRecorder([tracker], 'shop-eu', join(access, 'worker'));
  onTestFinished(() => recorder.stop());
  const noScript = expect.stringMatching(/^NOT_PERMITTED: .*no script/) as string;
  const noBilling = expect.stringMatching(/^NOT_PERMITTED: .*submit:billing.*--outbox-groups/) as string;
  expect(await errorsOf(builtIn.db)).toEqual([noScript, noScript, noBilling, noBilling]);

  const own = await databaseWith(['billing', { type: 'mail' }], ['shop-eu', { payload_text: 'with a token' }]);
  const token = ['--name', 'relay', '--role', 'submit:shop-eu', '--out', join(folder, 'relay')];
  await lts(['token', 'create', '--authority', join(access, 'authority'), ...token]);
  const relay = new ServiceProcess([
    'relay',
    '--from',
    own.url,
    '--gateway',
    gateway,
    '--access',
    join(folder, 'relay'),
    '--data-dir',
    folder,
  ]);
  onTestFinished(async () => {
    await relay.stop();
  });
  expect(await errorsOf(own.db)).toEqual([
    expect.stringMatching(/^NOT_PERMITTED: .*relay needs the role submit:billing/),
  ]);

  await eventually(() => recorder.payloads.length === 2);
  expect(recorder.payloads).toEqual(['built-in', 'with a token']);
  const problems = async (): Promise<string> =>
    (await lts(['problem', 'list', '--target', gateway, '--access', join(access, 'admin')])).out;
  await eventually(
    async () =>
      /has 4 refused rows[^]*has 1 refused row|has 1 refused row[^]*has 4 refused rows/.test(await problems()),
    { everyMs: 500 },
  );
  expect(existsSync(marker)).toBe(false);

  const seenBy = async (group: string): Promise<string> => {
    const reader = ['--name', group, '--role', `read:${group}`, '--out', join(folder, group)];
    await lts(['token', 'create', '--authority', join(access, 'authority'), ...reader]);
    return (await lts(['problem', 'list', '--target', gateway, '--access', join(folder, group)])).out;
  };
  expect(await seenBy('shop-eu')).toContain('has 1 refused row');
  expect(await seenBy('shop')).toContain('has 4 refused rows');
  expect(await seenBy('billing')).not.toMatch(/outbox/i);
});

it('the relay of an embedded scheduler submits to the groups of its workers', async () => {
  const { url, db } = await databaseWith(['billing', {}], ['shop', { payload_text: 'order 7' }]);
  const mailed: string[] = [];
  const scheduler = await Scheduler.start({
    dataDir: join(folder, 'embedded'),
    workers: { shop: ({ job }) => void mailed.push(job.text()) },
    settings: { outbox: url },
    log: false,
  });
  onTestFinished(() => scheduler.drain());
  expect(await errorsOf(db)).toEqual([expect.stringContaining('submit:billing')]);
  await eventually(() => mailed.length > 0);
  expect(mailed).toEqual(['order 7']);
});
