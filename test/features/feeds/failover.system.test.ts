// System parts: postgres.
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { type Runner, TaskTracker } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { textOf } from '../../harness/read-feed.ts';

it('a reader gets each value once and in order, although the owner is killed in the middle', async () => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', partitions: 2 });
  let [emitted, last] = [0, Infinity];
  const runners: Runner = async ({ emit }) => {
    while (emitted < last) {
      await emit(emitted++);
      await systemClock.sleep(1);
    }
  };
  const options = { trackers: cluster.addresses, log: false } as const;
  const [client, worker] = [new JobClient(options), new TaskTracker({ ...options, nodeGroup: 'ai', runners })];
  onTestFinished(async () => {
    await Promise.all([client.close(), worker.drain()]);
    await cluster.stop();
  });
  await cluster.evenly();
  await worker.start();
  const texts: string[] = [];
  for await (const item of client.followFeed(await client.submit({ task_id: 'count', node_group: 'ai' }))) {
    if (texts.push(textOf(item)) !== 200) continue;
    await (await cluster.ownerOf('ai')).kill();
    last = emitted + 500;
  }
  expect(texts).toEqual(['begin 1', ...Array.from({ length: last }, (_, i) => String(i)), 'end SUCCEEDED']);
});
