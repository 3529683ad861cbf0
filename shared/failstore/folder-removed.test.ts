// Needs Linux or macOS: it deletes files that are open.
import fs, { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { type FailStore, openFailStore } from './fail-store.ts';
import { takeOwnerLock } from './owner-lock.ts';

const fsCalls = ['mkdirSync', 'existsSync', 'statSync', 'accessSync', 'readdirSync', 'statfsSync'] as const;

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'failstore-'));
});
afterEach(() => {
  restoreFs();
  rmSync(dir, { recursive: true });
});

function restoreFs(): void {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
}

function open(nodeId: string): FailStore {
  return openFailStore({ dir, nodeId, incarnation: newId(), maxBytes: 1e6, log: silentLogger });
}

/** Opens a store, and returns whether it keeps an entry. */
function keepsEntry(nodeId: string): boolean {
  const store = open(nodeId);
  restoreFs();
  store.put([{ id: 'a', kind: 'SUBMIT', key: 'a', body: Buffer.from('a') }]);
  const entry = store.get('a');
  store.close();
  return entry !== undefined;
}

/** Calls back after each read of the file system, except those that the callback makes. */
function afterEachFsCall(callback: () => void): void {
  let busy = false;
  for (const name of fsCalls) {
    const real = fs[name] as (...all: unknown[]) => unknown;
    vi.spyOn(fs, name).mockImplementation(((...all: unknown[]) => {
      try {
        return real(...all);
      } finally {
        if (!busy) {
          busy = true;
          callback();
          busy = false;
        }
      }
    }) as never);
  }
  syncBuiltinESMExports();
}

it.each([
  ['its new folder', '', false],
  ['the folder of its last start', '', true],
  ['the lock file of its last start, and not yet the folder,', 'owner.lock', true],
])('opens a FailStore although another process removes %s at any moment', (_, name, isRestart) => {
  let moment = 0;
  let removed = true;
  for (; removed; moment++) {
    removed = false;
    if (isRestart) open(`${moment}`).close();
    let callCount = 0;
    afterEachFsCall(() => {
      const folder = join(dir, `${moment}`);
      if (removed || callCount++ < moment || !fs.existsSync(folder)) return;
      const lock = takeOwnerLock(folder);
      if (lock === undefined) return;
      rmSync(join(folder, name), { recursive: true });
      lock.release();
      removed = true;
    });
    expect(keepsEntry(`${moment}`)).toBe(true);
  }
  expect(moment).toBeGreaterThan(5);
});

it('opens a FailStore although another process removes its folder during mkdir', () => {
  // A recursive mkdir that finds the folder calls stat next, and throws the error of that.
  vi.spyOn(fs, 'mkdirSync').mockImplementationOnce((path) => void fs.statSync(path));
  syncBuiltinESMExports();
  expect(keepsEntry('node')).toBe(true);
});

it('refuses a folder that is a broken link', () => {
  symlinkSync(join(dir, 'missing'), join(dir, 'node'));
  expect(() => open('node')).toThrow('cannot make the FailStore folder');
});
