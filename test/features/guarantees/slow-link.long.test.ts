import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';

// A ping waits behind the data of one direction, and its ack behind those of the other.
it.each([
  { mbits: 1.3, order: 'one after the other', count: 50, held: 50 },
  { mbits: 2.6, order: 'at once', count: 150, held: 30 },
])('a worker keeps its stream at $mbits Mbit/s with full windows of tasks and results $order', async (load) => {
  const link = await TcpProxy.start(0);
  const cluster = await Cluster.start({ trackerArgs: ['--ping-interval', '2s', '--advertise', link.connect] });
  const tracker = cluster.tracker('a');
  link.redirect(Number(tracker.address.split(':')[1]));
  const tasks = Array.from({ length: load.count }, (_, i) => `task-${i}`);
  const begun: string[] = [];
  const client = new JobClient({ trackers: [link.connect] });
  // After a round trip, no ping is still queued behind the held tasks.
  const released = eventually(() => begun.length >= load.held).then(() => client.counts('g'));
  const worker = new TaskTracker({
    trackers: [link.connect],
    nodeGroup: 'g',
    dataDir: false,
    workThreads: tasks.length,
    runners: ({ job }) => (begun.push(job.taskId), released.then(() => job.text())),
  });
  onTestFinished(async () => {
    await Promise.all([client.close(), worker.drain()]);
    await Promise.all([link.stop(), cluster.stop()]);
  });
  await client.submitMany(tasks.map((task_id) => ({ node_group: 'g', task_id, payload: 'x'.repeat(60_000) })));
  link.throttle(load.mbits * 125_000);
  await worker.start();
  const isDone = async (): Promise<boolean> => {
    expect(tracker.process.output).not.toContain('worker.offline');
    return (await tracker.admin.queues()).every(({ ready, executing }) => ready + executing === 0);
  };
  await eventually(isDone, { everyMs: 500 });
  expect(begun).toEqual(tasks);
});
