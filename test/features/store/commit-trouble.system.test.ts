import { clusterStatus } from '../../../services/job-tracker/operations/status/cluster-status.ts';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';

let fixture: RepairFixture;

beforeEach(async () => {
  fixture = await RepairFixture.start();
});

afterEach(() => fixture.stop());

it('the tracker logs a store that accepts no commits once, not for each commit, and shows it until a commit succeeds', async () => {
  const commit = fixture.store.commit.bind(fixture.store);
  fixture.store.commit = () => Promise.reject(new CommitFailed('DISK_LOW', 'the disk is full', true));
  for (let time = 0; time < 5; time++) await expect(fixture.submit()).rejects.toThrow('DISK_LOW');
  expect(fixture.lines.filter(([event]) => event === 'store.failed')).toEqual([
    ['store.failed', { operation: 'commit', reason: 'DISK_LOW', why: 'the disk is full' }],
  ]);
  expect(await clusterStatus(fixture.parts)).toMatchObject({ degraded: true, store_message: 'the disk is full' });
  fixture.store.commit = commit;
  await fixture.submit();
  expect(await clusterStatus(fixture.parts)).toMatchObject({ degraded: false, store_message: '' });
});
