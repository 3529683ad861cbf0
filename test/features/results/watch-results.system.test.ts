// System parts: postgres, grpcurl.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobResult } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { newId } from '../../../shared/ids.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { GrpcurlCall } from '../../harness/protocol/grpcurl-call.ts';

let cluster: Cluster;
let gateway: ServiceProcess;
let client: JobClient;
let workers: TaskTracker[];
/** The tracker owns the group g, and the other one h. */
const at = { gateway: '', tracker: '', other: '' };

beforeAll(async () => {
  cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', partitions: 2 });
  const flags = ['--data-dir', join(cluster.folder, 'gateway'), '--trackers', cluster.addresses.join()];
  gateway = new ServiceProcess(['job-client', '--listen', '127.0.0.1:0', ...flags]);
  const common = { trackers: cluster.addresses, log: false } as const;
  client = new JobClient(common);
  workers = ['g', 'h'].map(
    (nodeGroup) => new TaskTracker({ ...common, nodeGroup, dataDir: false, runners: () => 'sent' }),
  );
  await Promise.all(workers.map((worker) => worker.start()));
  at.gateway = await gateway.address();
  [at.tracker, at.other] = [(await cluster.ownerOf('g')).address, (await cluster.ownerOf('h')).address];
});
afterAll(async () => {
  await Promise.all([client.close(), gateway.stop(), ...workers.map((worker) => worker.drain())]);
  await cluster.stop();
});

async function submit(group: string, node_group = 'g', trigger_time = 0): Promise<string> {
  const job = { task_id: newId(), node_group, type: 'mail', ext_params: { to: 'ada' }, trigger_time };
  return (await client.submit({ ...job, need_feedback: true, submit_node_group: group })).instance_id;
}

async function ended(group: string, node_group = 'g'): Promise<string> {
  return (await client.wait({ instance_id: await submit(group, node_group), node_group })).instance_id;
}

const watch = (address: string, request: object): GrpcurlCall =>
  new GrpcurlCall(address, 'FeedbackService/WatchResults', request);
const shows = (call: GrpcurlCall, ...texts: string[]): Promise<unknown> =>
  eventually(() => texts.every((text) => call.text.includes(text)));
const runNow = (instance_id: string): Promise<string> =>
  new GrpcurlCall(at.gateway, 'JobService/RunNow', { instance_id, node_group: 'g' }).output();
const whole = /"type": "mail".*"to": "ada".*SUCCEEDED.*"message": "sent"/s;
const tomorrow = Date.now() + 86_400_000;

describe.each(['gateway', 'tracker'] as const)('grpcurl at the %s', (node) => {
  it('waits for a run by its id, and sees an ended one at once', async () => {
    const instance_id = await submit('one', 'g', tomorrow);
    const calls = [
      watch(at[node], { instance_id }),
      new GrpcurlCall(at[node], 'AdminService/WatchEnds', { runs: [{ instance_id }] }),
    ];
    expect(await watch(at[node], { instance_id: await ended('one', 'h') }).output()).toMatch(whole);
    await runNow(instance_id);
    for (const call of calls) expect(await call.output()).toMatch(whole);
  });

  it('sees waiting and new results of a group, and takes none from its receiver', async () => {
    const group = `seen-${node}`;
    const ids = await Promise.all(Array.from({ length: 120 }, () => ended(group)));
    const call = watch(at[node], { submit_node_group: group });
    await shows(call, ...ids);
    const receiver = new JobClient({ trackers: cluster.addresses, log: false, nodeGroup: group });
    onTestFinished(() => receiver.close());
    const received: JobResult[] = [];
    receiver.onResult((result) => void received.push(result));
    const [foreign, cancelled] = [await ended('foreign'), await submit(group, 'g', tomorrow)];
    await client.cancel({ instance_id: cancelled, node_group: 'g' });
    ids.push(cancelled, await ended(group));
    const elsewhere = await ended(group, 'h');
    await shows(call, ...ids, node === 'gateway' ? elsewhere : at.other);
    expect(call.text).toMatch(whole);
    expect(call.text).not.toContain(foreign);
    await eventually(() => received.length > ids.length);
    expect(received.map((each) => each.instance_id).sort()).toEqual([...ids, elsewhere].sort());
    expect(received.filter(({ deliveries }) => deliveries > 0)).toEqual([]);
  });

  it('sees a result after a hello, until it acknowledges it', async () => {
    const hello = { submit_node_group: `acked-${node}` };
    const id = await ended(hello.submit_node_group, 'h');
    const look = (): Promise<string> => new GrpcurlCall(at[node], 'FeedbackService/WatchFeedback', { hello }).output();
    const ack = (fields: object): GrpcurlCall =>
      new GrpcurlCall(at[node], 'FeedbackService/AckFeedback', { ...hello, feedback_id: id, ...fields });
    expect(await look()).toContain(id);
    expect(await ack({ submit_node_group: 'foreign' }).output(69)).toContain('has no result');
    expect(await look()).toContain(id);
    await ack({}).output();
    await ack({}).output();
    expect(await look()).not.toContain(id);
  });
});

it('at a failover, the watch of a run goes on, and that of a group says so', async () => {
  const id = await submit('failover', 'g', tomorrow);
  const ofRun = watch(at.gateway, { instance_id: id });
  const ofGroup = [at.gateway, at.other].map((address) => watch(address, { submit_node_group: 'failover' }));
  for (const call of ofGroup) await shows(call, '{');
  await (await cluster.ownerOf('g')).kill();
  for (const call of ofGroup) expect(await call.output(78)).toContain('watch again');
  await cluster.evenly();
  await runNow(id);
  expect(await ofRun.output()).toMatch(whole);
  await shows(watch(at.gateway, { submit_node_group: 'failover' }), id);
});
