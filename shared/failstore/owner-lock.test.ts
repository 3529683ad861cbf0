// Needs Linux or macOS: it deletes files that are open.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { takeOwnerLock } from './owner-lock.ts';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'owner-lock-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(dir, { recursive: true, force: true });
});

/** Does something between the opening of a lock file and its locking. */
function betweenOpenAndLock(work: () => void): void {
  const spy = vi.spyOn(Database.prototype, 'exec').mockImplementation(function (this: Database.Database, sql: string) {
    spy.mockRestore();
    work();
    return this.exec(sql);
  });
}

it('the owner lock has one holder at a time', () => {
  const first = takeOwnerLock(dir);
  expect(takeOwnerLock(dir)).toBeUndefined();
  first?.release();
  expect(takeOwnerLock(dir)).toBeDefined();
});

it('the owner lock is refused on a file that was deleted, whether or not it was replaced', () => {
  const folder = join(dir, 'gone');
  mkdirSync(folder);
  betweenOpenAndLock(() => rmSync(folder, { recursive: true }));
  expect(takeOwnerLock(folder)).toBeUndefined();

  mkdirSync(folder);
  let newerLock: ReturnType<typeof takeOwnerLock>;
  betweenOpenAndLock(() => {
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    newerLock = takeOwnerLock(folder);
  });
  expect(takeOwnerLock(folder)).toBeUndefined();
  expect(newerLock).toBeDefined();
  newerLock?.release();
  expect(takeOwnerLock(folder)).toBeDefined();
});

it('the owner lock is refused in a folder that does not exist', () => {
  expect(takeOwnerLock(join(dir, 'never'))).toBeUndefined();
});
