import { Client } from '@grpc/grpc-js';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { partitionOf } from '../../../shared/partition.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';

afterEach(() => vi.restoreAllMocks());

it('callers get their own results: on one stream, across a failover, and from a tracker without that stream', async () => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', partitions: 2 });
  const common = { trackers: cluster.addresses, log: false } as const;
  const begun = new Set<string>();
  let gate = Promise.resolve();
  const worker = new TaskTracker({
    ...common,
    nodeGroup: 'g',
    dataDir: false,
    workThreads: 20,
    runners: ({ job }) => (begun.add(job.taskId), gate.then(() => `result of ${job.taskId}`)),
  });
  const [client, other] = [new JobClient(common), new JobClient(common)];
  onTestFinished(async () => {
    await Promise.all([client.close(), other.close(), worker.drain()]);
    await cluster.stop();
  });
  await cluster.evenly();
  await worker.start();
  const round = async (caller: JobClient, name: string, meanwhile = (): unknown => undefined): Promise<void> => {
    let open!: () => void;
    gate = new Promise((resolve) => (open = resolve));
    const tasks = Array.from({ length: 200 }, (_, i) => `${name}-${i}`);
    const submitted = await caller.submitMany(tasks.map((task_id) => ({ node_group: 'g', task_id })));
    const ended = Promise.all(submitted.map(({ instance_id }) => caller.wait({ instance_id, node_group: 'g' })));
    await eventually(() => begun.has(`${name}-19`));
    await meanwhile();
    open();
    expect((await ended).map(({ message }) => message)).toEqual(tasks.map((task) => `result of ${task}`));
  };

  await round(client, 'failover', async () => (await cluster.ownerOf('g')).kill());

  const calls = vi.spyOn(Client.prototype, 'makeUnaryRequest');
  const polls = (): number => calls.mock.calls.filter(([path]) => path.endsWith('/GetInstance')).length;
  await cluster.evenly();
  await round(client, 'calm');
  expect(polls()).toBe(0);

  // A method that the tracker does not know gets the answer of an older release.
  // oxlint-disable-next-line typescript/unbound-method -- it is called on its client
  const start = Client.prototype.makeBidiStreamRequest;
  vi.spyOn(Client.prototype, 'makeBidiStreamRequest').mockImplementation(function (this: Client, path, ...rest) {
    return start.call(this, path.replace('WatchEnds', 'Unknown'), ...rest);
  });
  await round(other, 'older');
  expect(polls()).toBeGreaterThanOrEqual(200);
});

it('one poll waits for the runs of two owners, and a tracker that owns none of them names the owner', async () => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', partitions: 2 });
  const client = new JobClient({ trackers: cluster.addresses, log: false });
  onTestFinished(async () => {
    await client.close();
    await cluster.stop();
  });
  await cluster.evenly();
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const groups = [0, 1].map((partition) => names.find((name) => partitionOf(name, 2) === partition) ?? '');
  const [own = '', foreign = ''] = groups;
  const tracker = openClient(Client, (await cluster.ownerOf(own)).address);
  onTestFinished(() => tracker.close());
  const submitted = await client.submitMany(groups.map((node_group) => ({ node_group, task_id: 'awaited' })));
  const runs = submitted.map(({ instance_id }) => ({ instance_id }));
  const poll = async (awaited: object[]): Promise<string[]> => {
    const call = { name: 'AdminService/PollRuns', request: { runs: awaited, wait: 10_000 } } as const;
    const reply = await answerOf((answer) => startCall(tracker, call, Infinity, answer));
    return (reply as ResponseOf<typeof call.name>).instances.map(({ instance_id }) => instance_id);
  };
  await expect(poll(runs.slice(1)).catch(fromGrpcError)).resolves.toMatchObject({ reason: 'NOT_OWNER' });
  const ended = eventually(async () => (await poll(runs))[0]);
  await client.cancel({ node_group: foreign, task_id: 'awaited' });
  expect(await ended).toBe(runs[1]?.instance_id);
});
