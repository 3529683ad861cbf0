import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { readAddress } from './address.ts';
import type { Connection } from './connection.ts';
import { connect, isLocked } from './drivers.ts';

/** Opens a file as an application with another copy of SQLite does, and as the relay does. */
async function openTwice(): Promise<{ file: string; application: DatabaseSync; relay: Connection }> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-relay-'));
  const file = join(folder, 'shop.db');
  const application = new DatabaseSync(file);
  application.exec('CREATE TABLE notes (writer text)');
  const relay = await connect(readAddress(`sqlite:${file}`), undefined);
  onTestFinished(() => {
    relay.destroy();
    application.close();
    rmSync(folder, { recursive: true, maxRetries: 10 });
  });
  return { file, application, relay };
}

it('respects the lock of an application that has its own copy of SQLite in the same process', async () => {
  const { application, relay } = await openTwice();
  const insert = (): Promise<unknown> => relay.run('INSERT INTO notes VALUES (?)', ['relay']);

  application.exec("BEGIN IMMEDIATE; INSERT INTO notes VALUES ('application')");
  expect(await insert().catch(isLocked)).toBe(true);
  application.exec('COMMIT');

  expect(await insert()).toEqual({ rows: [], changes: 1 });
  expect((await relay.run('SELECT writer FROM notes', [])).rows).toEqual([
    { writer: 'application' },
    { writer: 'relay' },
  ]);
});

it('fails a statement whose connection is closed, and names a missing file', async () => {
  const { file, relay } = await openTwice();
  relay.destroy();
  await expect(relay.run('SELECT 1', [])).rejects.toThrow('has ended');

  const missing = await connect(readAddress(`sqlite:${file}-missing`), undefined);
  onTestFinished(() => missing.destroy());
  await expect(missing.run('SELECT 1', [])).rejects.toThrow('unable to open database file');
});

it.skipIf(process.platform === 'win32')('fails its statement if its process is killed', async () => {
  const { file, relay } = await openTwice();
  await relay.run('SELECT 1', []);
  const endless = relay.run('WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n', []);
  const children = execFileSync('ps', ['-ww', '-A', '-o', 'pid=,args='], { encoding: 'utf8' }).split('\n');
  process.kill(Number.parseInt(children.find((line) => line.endsWith(file)) ?? ''), 'SIGKILL');
  await expect(endless).rejects.toThrow('has ended');
});
