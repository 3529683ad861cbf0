// Needs Linux or macOS: it deletes files that are open.
import fs, { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { type FailStore, openFailStore } from './fail-store.ts';
import type { StoreScope } from './folder-identity.ts';

/** A network file system cannot be had here: folders whose name says so are told to lie on one. */
beforeAll(() => {
  const real = fs.statfsSync;
  vi.spyOn(fs, 'statfsSync').mockImplementation(((path: string) =>
    path.includes('far') ? Object.assign(real(path), { type: 0x6969 }) : real(path)) as typeof real);
  syncBuiltinESMExports();
});
afterAll(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const scope: StoreScope = { kind: 'job-client', cluster: 'c', nodeGroup: '', endpoints: ['e'] };
let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'local-disk-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

function open(place: string, nodeId: string): FailStore {
  return openFailStore({ dir: place, nodeId, incarnation: newId(), maxBytes: 1_000_000, scope, log: silentLogger });
}

it('a FailStore is refused on a network file system', () => {
  expect(() => open(join(dir, 'far'), 'node')).toThrow(/NFS/);
});

it('a FailStore of another node on a network file system is left alone', () => {
  const store = open(dir, 'alive');
  for (const nodeId of ['near', 'mounted']) {
    const dead = open(dir, nodeId);
    dead.put([{ id: nodeId, kind: 'SUBMIT', key: nodeId, body: Buffer.alloc(1) }]);
    dead.close();
  }
  renameSync(join(dir, 'mounted'), join(dir, 'mounted-from-far'));
  expect(store.takeOver()).toMatchObject({ moved: 1, more: false });
  expect(store.pending(0, 10).map(({ id }) => id)).toEqual(['near']);
  renameSync(join(dir, 'mounted-from-far'), join(dir, 'mounted'));
  expect(store.takeOver()).toMatchObject({ moved: 1 });
  store.close();
});
