import { afterEach, beforeEach, expect, it } from 'vitest';
import { listQueues } from '../../../services/job-tracker/operations/status/list-queues.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';

let fixture: RepairFixture;
beforeEach(async () => void (fixture = await RepairFixture.start()));
afterEach(() => fixture.stop());

const oldestAt = async (): Promise<unknown> =>
  (await listQueues(fixture.parts, { node_group: 'g' }))[0]?.oldest_ready_at;

it('names a starved low priority as the oldest ready job, also behind the rows in memory and after a takeover', async () => {
  const { parts, store } = fixture;
  const id = await fixture.submit({ priority: 900 });
  const starved = (await store.status.findInstance({ id }))?.dueAt ?? 0;
  await fixture.until(() => parts.clock.now() > starved, 'time passes');
  const urgent = Array.from({ length: 100 }, (_, i) =>
    encodeJob(checkJob({ task_id: `urgent ${i}`, node_group: 'g', priority: 1 })),
  );
  await parts.admission.submit(urgent, false);
  expect(await oldestAt()).toBe(starved);

  parts.ownership.reload([0], new LtsError('STORE_FAILED', 'as if the outcome of a commit were unknown'));
  await fixture.until(() => parts.ownership.serving, 'the partition is taken');
  // A read that is still under way would fill the memory again.
  await fixture.until(() => parts.groups.groups.get('g')?.ready.whole === true, 'the ready rows are read');
  parts.groups.groups.get('g')?.ready.resize(10);
  await parts.oldestReady.refresh();
  expect(parts.groups.groups.get('g')?.ready.whole).toBe(false);
  expect(await oldestAt()).toBe(starved);

  await parts.cancellation.cancel({ instance_id: id, task_id: '', node_group: 'g' });
  await parts.oldestReady.refresh();
  expect(await oldestAt()).toBe((await store.status.findInstance({ taskId: 'urgent 0', nodeGroup: 'g' }))?.dueAt);
});
