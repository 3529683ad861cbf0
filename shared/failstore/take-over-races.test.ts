// Needs Linux or macOS: it deletes files that are open.
import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { systemClock } from '../time/clock.ts';
import { FailStoreFile } from './fail-store-file.ts';
import { type FailStore, openFailStore } from './fail-store.ts';

let dir: string;
const stores: FailStore[] = [];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'failstore-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  for (const store of stores.splice(0)) store.close();
  rmSync(dir, { recursive: true });
});

/** All entries have one order key. */
function open(nodeId: string): FailStore {
  const scope = { kind: 'job-client' as const, cluster: 'c', nodeGroup: '', endpoints: ['127.0.0.1:7401'] };
  const options = { dir, nodeId, incarnation: newId(), maxBytes: 1e6, log: silentLogger, scope };
  const store = openFailStore({ ...options, orderKeyOf: () => 'account' });
  stores.push(store);
  return store;
}

function put(store: FailStore, id: string): void {
  store.put([{ id, kind: 'SUBMIT', key: id, body: Buffer.from(id) }]);
}

function idsAfterTakeOver(store: FailStore): string[] {
  while (store.takeOver().more);
  return store.pending(0, 1_000).map(({ id }) => id);
}

it.each([
  ['merges its entries', ['before', 'late']],
  ['renames its folder', ['before']],
])('an owner without its lock acknowledges only what is kept, while a neighbour %s', (moment, kept) => {
  const owner = open('live');
  put(owner, 'before');
  rmSync(join(owner.folder, 'owner.lock'));
  const [acknowledged, errors] = [['before'], [] as unknown[]];
  const putLate = (): void => {
    try {
      put(owner, 'late');
      acknowledged.push('late');
    } catch (error) {
      errors.push(error);
    }
  };
  const { renameSync } = fs;
  const neighbour = open('neighbour');
  if (moment.startsWith('merges')) vi.spyOn(FailStoreFile.prototype, 'mergeByTime').mockImplementationOnce(putLate);
  else
    vi.spyOn(fs, 'renameSync').mockImplementationOnce((from, to) => {
      putLate();
      renameSync(from, to);
    });
  syncBuiltinESMExports();
  expect([idsAfterTakeOver(neighbour), acknowledged]).toEqual([kept, kept]);
  expect(errors).toMatchObject(kept.includes('late') ? [] : [{ reason: 'STORE_FAILED' }]);
});

it('a node stores entries in a folder that a neighbour has emptied, but could not remove', () => {
  const dead = open('node');
  put(dead, 'old');
  dead.close();
  const neighbour = open('neighbour');
  vi.spyOn(FailStoreFile.prototype, 'closeFile').mockImplementationOnce(function (this: FailStoreFile) {
    this.closeFile();
    throw new Error('the process ends');
  });
  expect(idsAfterTakeOver(neighbour)).toEqual(['old']);
  expect(fs.existsSync(join(dead.folder, 'entries.db'))).toBe(true);
  const back = open('node');
  put(back, 'new');
  expect([back.folder, idsAfterTakeOver(back)]).toEqual([dead.folder, ['new']]);
});

it('a takeover that is interrupted before its merge still orders a key by time', () => {
  let now = 0;
  vi.spyOn(systemClock, 'now').mockImplementation(() => ++now);
  const dead = open('dead');
  put(dead, 'first');
  const interrupted = open('alive');
  put(interrupted, 'second');
  dead.close();
  vi.spyOn(FailStoreFile.prototype, 'mergeByTime').mockImplementationOnce(() => {
    throw new Error('the process ends');
  });
  interrupted.takeOver();
  interrupted.close();
  expect(idsAfterTakeOver(open('alive'))).toEqual(['first', 'second']);
});
