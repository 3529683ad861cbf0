import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { newId } from '../ids.js';
import { silentLogger } from '../log/logger.js';
import { openFailStore } from './fail-store.js';
import { takeOwnerLock } from './owner-lock.js';

const fsCalls = ['mkdirSync', 'existsSync', 'statSync', 'accessSync', 'readdirSync', 'statfsSync'] as const;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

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

it('opens a FailStore although another process removes its empty folder at any moment', () => {
  const dir = mkdtempSync(join(tmpdir(), 'failstore-'));
  let moment = 0;
  let removed = true;
  for (; removed; moment++) {
    removed = false;
    let callCount = 0;
    afterEachFsCall(() => {
      const folder = join(dir, `${moment}`);
      if (removed || callCount++ < moment || !fs.existsSync(folder)) return;
      const lock = takeOwnerLock(folder);
      if (lock === undefined) return;
      rmSync(folder, { recursive: true });
      lock.release();
      removed = true;
    });
    const options = { dir, nodeId: `${moment}`, incarnation: newId(), maxBytes: 1e6, log: silentLogger };
    const store = openFailStore(options);
    vi.restoreAllMocks();
    syncBuiltinESMExports();
    store.put([{ id: 'a', kind: 'SUBMIT', key: 'a', body: Buffer.from('a') }]);
    expect(store.get('a')).toBeDefined();
    store.close();
  }
  expect(moment).toBeGreaterThan(5);
  rmSync(dir, { recursive: true });
});
