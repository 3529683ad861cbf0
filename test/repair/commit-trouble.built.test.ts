import { clusterStatus } from '../../services/job-tracker/status/cluster-status.js';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CommitFailed } from '../../services/job-tracker/store/commit-failed.js';
import { RepairBench } from './repair-fixture.js';

let bench: RepairBench;

beforeEach(async () => {
  bench = await RepairBench.start();
});

afterEach(() => bench.stop());

it('the tracker logs a store that accepts no commits once, not for each commit, and shows it until a commit succeeds', async () => {
  const commit = bench.store.commit.bind(bench.store);
  bench.store.commit = () => Promise.reject(new CommitFailed('DISK_LOW', 'the disk is full', true));
  for (let time = 0; time < 5; time++) await expect(bench.submit()).rejects.toThrow('DISK_LOW');
  expect(bench.lines.filter(([event]) => event === 'store.failed')).toEqual([
    ['store.failed', { operation: 'commit', reason: 'DISK_LOW', why: 'the disk is full' }],
  ]);
  expect(await clusterStatus(bench.parts)).toMatchObject({ degraded: true, store_message: 'the disk is full' });
  bench.store.commit = commit;
  await bench.submit();
  expect(await clusterStatus(bench.parts)).toMatchObject({ degraded: false, store_message: '' });
});
