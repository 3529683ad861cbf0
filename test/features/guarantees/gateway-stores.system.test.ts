import { join } from 'node:path';
import { expect, it } from 'vitest';
import { JobClient, type JobInput } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { newId } from '../../../shared/ids.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

const run = (line: string, target: string): Promise<Ended> => lts([...line.split(' '), '--target', target]);
const gatewayOf = (tracker: string): string =>
  `job-client --listen 127.0.0.1:0 --trackers ${tracker} --submit-timeout 300ms`;

it.concurrent('runs the jobs of a key in order through the loss of the tracker and of the gateway', async (test) => {
  const { folder, start } = ownServices(test);
  const [address, through] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
  const gatewayLine = `job-client --listen ${through} --trackers ${address} --submit-timeout 300ms`;
  const [tracker, gateway] = [start(`job-tracker --listen ${address}`), start(gatewayLine)];
  await Promise.all([tracker.address(), gateway.address()]);
  await eventually(async () => (await run('key limit demo acct --in-order', address)).code === 0);
  // The backlog takes only a part of the stored jobs at a time.
  expect(await run('queue limit demo --backlog 20', address)).toMatchObject({ code: 0 });
  tracker.kill();
  const client = new JobClient({ gateway: through, submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const [submitted, ran]: [string[], string[]] = [[], []];
  const next = (): JobInput => {
    const task = `t${submitted.length}`;
    submitted.push(task);
    return { task_id: task, node_group: 'demo', limit_key: 'acct' };
  };
  for (let n = 0; n < 8; n++) await client.submit(next());
  await client.submitMany(Array.from({ length: 60 }, next));
  gateway.kill();
  await gateway.exited();
  await start(gatewayLine).address();
  await client.submit(next());
  await start(`job-tracker --listen ${address}`).address();
  for (let n = 0; n < 8; n++) await client.submit(next());
  const worker = new TaskTracker({
    trackers: [address],
    nodeGroup: 'demo',
    runners: ({ job }) => void ran.push(job.taskId),
    dataDir: join(folder, 'worker'),
  });
  test.onTestFinished(() => worker.drain(0));
  await worker.start();
  await eventually(() => ran.length >= submitted.length);
  expect(ran).toEqual(submitted);
});

it.concurrent('stores a job with newer fields without a tracker, shows it, and logs it at the stop', async (test) => {
  const gateway = ownServices(test).start(`${gatewayOf(`127.0.0.1:${await lastingPort()}`)} --node-id g1`);
  const through = await gateway.address();
  const submitted = await run('job submit --task-id t --group demo --limit-key k --start-within 1h', through);
  expect(submitted.out + submitted.err).toContain('STORED_LOCALLY');
  const listed = await run('node list --timeout 60s', through);
  expect(listed.out).toMatch(/^GATEWAY +g1 +ONLINE .* 1$/m);
  expect(listed.code).not.toBe(0);
  expect(await gateway.stop()).toBe(0);
  expect(gateway.logged('failstore.left')).toMatchObject([
    { entries: 1, folder: expect.stringMatching(/^\/.*\/data\/failstore\/job-client\/g1$/) },
  ]);
});

it.concurrent('sends its stored jobs when it stops', async (test) => {
  const { start } = ownServices(test);
  const port = await lastingPort();
  const proxy = await TcpProxy.start(port);
  test.onTestFinished(() => proxy.stop());
  proxy.refuse();
  const gateway = start(`job-client --listen 127.0.0.1:0 --trackers ${proxy.connect}`);
  const address = await start(`job-tracker --listen 127.0.0.1:${port} --advertise ${proxy.connect}`).address();
  await eventually(async () => (await run('job list', address)).code === 0);
  const client = new JobClient({ gateway: await gateway.address(), submitTimeout: 60_000 });
  // A call has each task once, so these take five.
  await client.submitMany(
    Array.from({ length: 5 }, () => ({ task_id: 'same', node_group: 'demo', replace_on_exist: true })),
  );
  await client.close();
  const stopped = gateway.stop();
  proxy.heal();
  expect(await stopped).toBe(0);
  expect((await run('job list', address)).out.match(/ same /g)).toHaveLength(5);
  expect(gateway.logged('failstore.left')).toEqual([]);
});

it.concurrent('is listed by a tracker without a registry, also after it went with stored jobs', async (test) => {
  const { folder, start } = ownServices(test);
  await createAccess(join(folder, 'access'), { reader: 'read:demo', sender: 'submit:demo' });
  const as = (name: string): string => `--access ${join(folder, 'access', name)}`;
  const address = `127.0.0.1:${await lastingPort()}`;
  const gateway = start(`${gatewayOf(address)} --node-id g1 ${as('gateway')}`);
  const through = await gateway.address();
  // A gateway accepts tokens only after it has learned which are revoked.
  const first = start(`job-tracker --listen ${address} ${as('tracker')}`);
  await first.address();
  await eventually(async () => (await run(`job list ${as('reader')}`, through)).code === 0);
  await first.stop();
  // The tracker will refuse it, so it stays.
  const job = '--task-id t --group demo --cron @daily --calendar missing --zone UTC';
  const submitted = await run(`job submit ${job} ${as('sender')}`, through);
  expect(submitted.out + submitted.err).toContain('STORED_LOCALLY');
  await start(`job-tracker --listen ${address} ${as('tracker')}`).address();
  const list = async (flags = '', target = address): Promise<string> =>
    (await run(`node list ${as('reader')}${flags}`, target)).out;
  await eventually(async () => /^GATEWAY +g1 +ONLINE .* 1$/m.test(await list()));
  expect((await list('', through)).match(/GATEWAY/g)).toHaveLength(1);
  expect(JSON.parse(await list(' -o json'))).toMatchObject([{ kind: 'NODE_KIND_JOB_TRACKER' }]);
  expect(JSON.parse(await list(' -o json --gateways'))).toMatchObject([{}, { node_id: 'g1', stored: 1 }]);
  expect((await run(`node list ${as('sender')}`, through)).err).toContain('NOT_PERMITTED');
  await gateway.stop();
  await eventually(async () => /^GATEWAY +g1 +GONE.* 1$/m.test(await list()));
});

it.concurrent('does not run a stored job that was cancelled, although a worker is free', async (test) => {
  const { folder, start } = ownServices(test);
  const address = await start('job-tracker --listen 127.0.0.1:0').address();
  const ran: string[] = [];
  const worker = new TaskTracker({
    trackers: [address],
    nodeGroup: 'demo',
    runners: ({ job }) => void ran.push(job.taskId),
    dataDir: false,
  });
  test.onTestFinished(() => worker.drain(0));
  await worker.start();
  const direct = new JobClient({ trackers: [address], submitTimeout: 60_000 });
  test.onTestFinished(() => direct.close());
  const job = (task_id: string): { task_id: string; node_group: string } => ({ task_id, node_group: 'demo' });
  await direct.run(job('first'));
  const known = { ...job('known'), instance_id: newId(), trigger_time: Date.UTC(2090, 0) };
  await direct.submit(known);

  const own = { dataDir: join(folder, 'client'), nodeId: 'shop' };
  const offline = new JobClient({ ...own, trackers: [`127.0.0.1:${await lastingPort()}`], submitTimeout: 100 });
  const stored = await offline.submitMany([job('by-id'), job('by-task'), known, job('kept')]);
  await offline.cancel({ instance_id: stored[0]?.instance_id ?? '', node_group: 'demo' });
  for (const task of ['by-task', 'known']) await offline.cancel(job(task));
  const foreign = offline.cancel({ instance_id: stored[3]?.instance_id ?? '', node_group: 'other' });
  // The cancel goes to the absent tracker. A busy machine may not notice the refused connection within the timeout.
  await expect(foreign).rejects.toMatchObject({ reason: expect.stringMatching(/^(NO_TRACKER|DEADLINE_PASSED)$/) });
  stored.push(await offline.submit(job('by-id')));
  await offline.close();

  const online = new JobClient({ ...own, trackers: [address] });
  test.onTestFinished(() => online.close());
  const ends = await Promise.allSettled(stored.map((each) => direct.wait(each)));
  expect(ran.toSorted()).toEqual(['by-id', 'first', 'kept']);
  expect(ends.map((end) => end.status === 'rejected' && String(end.reason).includes('CANCELLED'))).toEqual([
    true,
    true,
    true,
    false,
    false,
  ]);
});
