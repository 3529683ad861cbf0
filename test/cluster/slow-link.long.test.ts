import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { TaskTracker } from '../../services/task-tracker/index.js';
import { eventually } from '../kit/eventually.js';
import { TcpProxy } from '../kit/tcp-proxy.js';
import { Cluster } from './cluster.js';

it('a worker keeps its stream while full windows of tasks and results cross a link of 1.3 Mbit/s', async () => {
  const link = await TcpProxy.start(0);
  const cluster = await Cluster.start({ trackerArgs: ['--ping-interval', '2s', '--advertise', link.connect] });
  const tracker = cluster.tracker('a');
  link.redirect(Number(tracker.address.split(':')[1]));
  const tasks = Array.from({ length: 50 }, (_, i) => `task-${i}`);
  const begun: string[] = [];
  const client = new JobClient({ trackers: [link.connect] });
  const worker = new TaskTracker({
    trackers: [link.connect],
    nodeGroup: 'g',
    dataDir: false,
    workThreads: tasks.length,
    // No result goes back while the tasks come.
    runners: ({ job }) => (begun.push(job.taskId), eventually(() => begun.length >= tasks.length && job.text())),
  });
  onTestFinished(async () => {
    await Promise.all([client.close(), worker.drain()]);
    await Promise.all([link.stop(), cluster.stop()]);
  });
  await client.submitMany(tasks.map((task_id) => ({ node_group: 'g', task_id, payload: 'x'.repeat(60_000) })));
  link.throttle(160_000);
  await worker.start();
  const isDone = async (): Promise<boolean> => {
    expect(tracker.process.output).not.toContain('worker.offline');
    return (await tracker.admin.queues()).every(({ ready, executing }) => ready + executing === 0);
  };
  await eventually(isDone, { everyMs: 500 });
  expect(begun).toEqual(tasks);
});
