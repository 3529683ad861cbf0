import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openFailStore } from '../../../shared/failstore/fail-store.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { failStoreProblems } from './old-entries.ts';

it('a request is a problem after two minutes in the FailStore, and at once when it is refused', () => {
  const dir = mkdtempSync(join(tmpdir(), 'old-entries-'));
  const store = openFailStore({ dir, nodeId: 'n', incarnation: newId(), maxBytes: 1e9, log });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true, force: true });
  });
  store.put([{ id: 'a', kind: 'submit', key: 'a', body: Buffer.from('job') }]);
  const since = store.get('a')?.storedAt ?? 0;
  const problem = { kind: 'FAILSTORE_OLD', count: 1 };
  expect(failStoreProblems(store, since + 119_999)).toEqual([]);
  expect(failStoreProblems(store, since + 120_000)).toMatchObject([{ ...problem, since }]);
  store.recordTry('a', 'the group is unknown', true);
  expect(failStoreProblems(store, since)).toMatchObject([{ ...problem, cause: expect.stringContaining('refused 1') }]);
  store.remove(['a']);
  expect(failStoreProblems(store, since + 120_000)).toEqual([]);
});
