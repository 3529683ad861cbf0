import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { isTransient } from '../../../services/job-client/discover/owner-search.ts';
import { JobClient } from '../../../services/job-client/index.ts';
import { type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { openWorkCall } from '../../../services/task-tracker/session/work-call.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import type { ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { newId } from '../../../shared/ids.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-relay-'));
const accessOf = (name: string): string => join(folder, 'access', name);
const services: ServiceProcess[] = [];
let [tracker, gateway] = ['', ''];
let client: JobClient;

function start(service: string, name: string, ...words: string[]): ServiceProcess {
  const made = new ServiceProcess([service, '--access', accessOf(name), '--data-dir', join(folder, name), ...words]);
  services.push(made);
  return made;
}

const limits = ['--caller-streams', '3', '--caller-jobs-per-second', '2'];
const startTracker = (): ServiceProcess =>
  start('job-tracker', 'tracker', '--listen', tracker, ...limits, '--lost-after', '5m');

beforeAll(async () => {
  const roles = {
    shop: 'work:shop*',
    greedy: 'work',
    leaked: 'work',
    sender: 'submit',
    former: 'work',
    fired: 'submit',
  };
  await createAccess(join(folder, 'access'), roles);
  tracker = `127.0.0.1:${await lastingPort()}`;
  startTracker();
  const words = ['--listen', '127.0.0.1:0', '--trackers', tracker, '--accept-plain-text', '--submit-timeout', '1s'];
  gateway = await start('job-client', 'gateway', ...words).address();
  client = new JobClient({ trackers: [tracker], access: accessOf('admin'), submitTimeout: 60_000 });
  await services[0]?.says('owner.taken');
});

afterAll(async () => {
  await client.close();
  for (const service of services) service.kill();
  for (const service of services) await service.exited();
  rmSync(folder, { recursive: true, force: true });
});

/** Opens a stream at the gateway. The list gets "welcome", and the reason of its end. */
async function greet(name: string | undefined, group: string): Promise<string[]> {
  const call = openWorkCall(gateway, name && accessOf(name));
  onTestFinished(() => call.close());
  const events: string[] = [];
  call.stream.on('error', (error) => events.push(fromGrpcError(error).reason));
  call.stream.on('data', ({ welcome, ping }: WorkResponse__Output) => {
    if (welcome) events.push('welcome');
    if (ping) call.stream.write({ pong: { nonce: ping.nonce } });
  });
  call.stream.write({ hello: { node_id: newId(), incarnation: newId(), node_group: group } });
  await eventually(() => events.length > 0);
  // On a busy machine the gateway may give up, and a worker tries again.
  return name !== undefined && isTransient(events[0] ?? '') ? greet(name, group) : events;
}

/** Returns the reason for which a call or its first job is refused, or else "ok". */
async function ask(caller: string, name: UnaryName, request: object, address = gateway): Promise<string> {
  const connection = openClient(Client, address, accessOf(caller));
  try {
    const answer = await answerOf((done) => startCall(connection, { name, request }, Infinity, done));
    const [first] = (answer as Partial<ResponseOf<'JobService/SubmitJobs'>>).results ?? [];
    return first?.outcome === 'SUBMIT_OUTCOME_REJECTED' ? first.reason : 'ok';
  } catch (error) {
    return fromGrpcError(error).reason;
  } finally {
    connection.close();
  }
}

/** Like `ask`, until the answer is final. */
const settled = (...call: Parameters<typeof ask>): Promise<string> =>
  eventually(() => ask(...call).then((reason) => !isTransient(reason) && reason));

const revoke = (name: string, target: string): Promise<unknown> =>
  lts(['token', 'revoke', '--name', name, '--target', target, '--access', accessOf('admin')]);

const part = { task_id: 'part', node_group: 'any', parent: { instance_id: newId(), fencing_token: 1 } };

async function startWorker(nodeGroup: string, runners: Runners): Promise<void> {
  const worker = new TaskTracker({ trackers: [gateway], access: accessOf('shop'), nodeGroup, runners, dataDir: false });
  onTestFinished(() => worker.drain());
  await worker.start();
}

it.each([
  ['shop', 'shop-raw', 'welcome'],
  ['shop', 'billing', 'NOT_PERMITTED'],
  ['sender', 'shop', 'NOT_PERMITTED'],
  ['gateway', 'shop', 'NOT_PERMITTED'],
])('answers the token of %s for the group %s with %s', async (name, group, answer) => {
  expect(await greet(name, group)).toEqual([answer]);
});

it('applies the limits of the tracker to the token of the worker', async () => {
  for (const answer of ['welcome', 'welcome', 'welcome', 'TOO_MANY_CALLS'])
    expect(await greet('greedy', 'many')).toEqual([answer]);
});

it('refuses a token that was revoked at the tracker, and ends its open stream', async () => {
  const open = await greet('leaked', 'any');
  await revoke('leaked', tracker);
  expect(await greet('leaked', 'any')).toEqual(['TOKEN_INVALID']);
  // Open streams are checked every 20 s.
  const expected = ['welcome', 'TOKEN_INVALID'].slice(0, sized(1, 2));
  await eventually(() => open.length >= expected.length);
  expect(open.slice(0, expected.length)).toEqual(expected);
});

it('counts the parts of a worker against the limit of the tracker', async () => {
  await settled('greedy', 'JobService/SubmitJobs', { jobs: Array(1_000).fill(part) });
  for (const address of [tracker, gateway])
    expect(await settled('greedy', 'JobService/SubmitJobs', { jobs: [part] }, address)).toBe('TOO_MANY_CALLS');
});

it('refuses the short calls of a worker as soon as the tracker does', async () => {
  await revoke('former', tracker);
  const request = { node_group: 'any', instance_id: newId(), jobs: [part] };
  for (const name of [
    'JobService/SubmitJobs',
    'JobService/SaveCheckpoint',
    'JobService/CancelJob',
    'AdminService/GetInstance',
  ] as const)
    expect([name, await settled('former', name, request)]).toEqual([name, 'TOKEN_INVALID']);
});

it('stores no job of a revoked token after a start without a tracker', async () => {
  const submit = (name: string, address: string): Promise<string> =>
    ask(name, 'JobService/SubmitJobs', { jobs: [{ task_id: name, node_group: 'any' }] }, address);
  const startGateway = (nodeId: string, trackers: string): ServiceProcess =>
    start('job-client', 'gateway', '--listen', '127.0.0.1:0', '--node-id', nodeId, '--trackers', trackers);
  await revoke('fired', tracker);
  const first = startGateway('old', tracker);
  await eventually(async () => (await submit('fired', await first.address())) === 'TOKEN_INVALID');
  await first.stop();
  const away = `127.0.0.1:${await lastingPort()}`;
  const [old, fresh] = await Promise.all([startGateway('old', away).address(), startGateway('fresh', away).address()]);
  const answers = await Promise.all([submit('fired', old), submit('sender', old), submit('fired', fresh)]);
  expect(answers).toEqual(['TOKEN_INVALID', 'ok', 'NO_TRACKER']);
});

it.runIf(sized(false, true))('lets no worker without a token reach a tracker that needs one', async () => {
  expect(await greet(undefined, 'shop')).toEqual([expect.stringMatching(/NO_TRACKER|DEADLINE_PASSED/)]);
});

it('runs workflows, shards, parts and checkpoints with only the address of the gateway', async () => {
  const effects: string[] = [];
  await startWorker('shop', {
    note: ({ job }) => void effects.push(job.text()),
    split: async (context) => {
      await context.save('half');
      await context.addParts([{ name: '1', type: 'note', payload: 'part' }]);
    },
  });
  const steps = [
    { name: 'split', job: { type: 'split' } },
    { name: 'shards', after: ['split'], job: { type: 'note', payload: 'shard', sharding: { count: 2 } } },
  ];
  await client.run({ task_id: 'all', node_group: 'shop', workflow: { steps } });
  expect(effects).toEqual(['part', 'shard', 'shard']);
});

it.runIf(sized(false, true))('leaves no part in the FailStore of the gateway while the tracker is away', async () => {
  const effects: string[] = [];
  await startWorker('shop-away', {
    note: () => void effects.push('part'),
    split: async ({ addParts }) => {
      services[0]?.kill();
      await services[0]?.exited();
      effects.push('split');
      await addParts([{ name: '1', type: 'note' }]);
    },
  });
  const ended = client.run({ task_id: 'away', node_group: 'shop-away', type: 'split' });
  await eventually(() => effects.length > 0);
  await services[1]?.says('tracker.missing');
  const listed = await lts(['failstore', 'list', '--target', gateway, '--access', accessOf('admin')]);
  expect(listed).toMatchObject({ code: 0, out: expect.not.stringContaining('shop-away') });
  startTracker();
  await ended;
  expect(effects).toEqual(['split', 'part']);
});
