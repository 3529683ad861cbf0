// System parts: python, protoc, grpc_plugin.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { CancelJobResponse__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import type { ListAttemptsResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListAttemptsResponse.ts';
import type { ListInstancesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { ListNodesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListNodesResponse.ts';
import type { SubmitJobResponse__Output } from '../../../shared/grpc/generated/lts/v1/SubmitJobResponse.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { Cluster, type Tracker } from '../../harness/cluster/cluster.ts';
import { DirectClient } from '../../harness/cluster/direct-client.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';
import { allBlocks } from '../../rules/blocks.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { type PythonProgram, PythonStubs } from '../../harness/protocol/python-program.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';

let stubs: PythonStubs;
let services: TrackerAndGateway;
let caller: Caller;
const programs: PythonProgram[] = [];

function start(program: string, ...args: string[]): PythonProgram {
  const started = stubs.start(program, args);
  programs.push(started);
  return started;
}

const workers = async (group: string): Promise<string[]> => {
  const { nodes } = await caller.call<ListNodesResponse__Output>('AdminService/ListNodes', {});
  return nodes
    .filter((node) => node.node_group === group && node.kind === 'NODE_KIND_TASK_TRACKER')
    .map((node) => node.state);
};

/** Waits until the worker is the master of its group, and returns the token. */
const masterToken = async (worker: PythonProgram): Promise<number> => {
  const line = await eventually(() => worker.lines.find((each) => each.startsWith('master self ')), {
    what: 'a mastership',
  });
  return Number(line.split(' ')[2]);
};

const submit = (job: object): Promise<SubmitJobResponse__Output> => caller.call('JobService/SubmitJob', { job });

const stateOf = async (group: string, task: string): Promise<string | undefined> => {
  const { instances } = await caller.call<ListInstancesResponse__Output>('AdminService/ListInstances', {
    node_group: group,
    task_id: task,
  });
  return instances[0]?.state;
};

beforeAll(async () => {
  stubs = new PythonStubs();
  services = await startTrackerAndGateway(['--ping-interval', '200ms', '--lost-after', '2s']);
  caller = new Caller(services.trackerAddress);
});

afterAll(async () => {
  for (const program of programs) program.kill();
  caller.close();
  await services.stop();
  stubs.remove();
});

describe.each(['tracker', 'gateway'] as const)('a Python client of the %s and a Python worker', (kind) => {
  it('submit, cancel and run jobs, and return the results', async () => {
    const group = `python-${kind}`;
    const client = start('client.py', kind === 'tracker' ? services.trackerAddress : services.gatewayAddress, group);
    await eventually(() => client.output.includes('suspended '), {
      what: `the client has submitted: ${client.output}`,
    });
    const worker = start('worker.py', services.trackerAddress, group);
    expect(await client.exited()).toBe(0);

    expect(client.lines.filter((line) => line.startsWith('outcome '))).toEqual(
      [
        ...Array.from({ length: 3 }, () => 'outcome SUBMIT_OUTCOME_ACCEPTED '),
        'outcome SUBMIT_OUTCOME_REJECTED INVALID_ARGUMENT',
      ].map((line) => line.trimEnd()),
    );
    expect(client.lines).toContain('cancel CANCEL_OUTCOME_CANCELLED');
    expect(client.lines.filter((line) => line.startsWith('schedules ') || line.startsWith('suspended '))).toEqual([
      'schedules nightly 0 3 * * * SCHEDULE_STATE_ACTIVE',
      'suspended SCHEDULE_STATE_SUSPENDED 0',
    ]);
    expect(client.lines.filter((line) => line.startsWith('result ')).sort()).toEqual([
      ...[0, 1, 2].map((n) => `result batch-${n} INSTANCE_STATE_SUCCEEDED batch-${n} got ${n}`),
      'result hello INSTANCE_STATE_SUCCEEDED hello got world',
      'result later INSTANCE_STATE_CANCELLED cancelled before it ran',
      ...['1-0', '1-1', '2-0', '2-1'].map(
        (n) => `result stream-${n} INSTANCE_STATE_SUCCEEDED stream-${n} got ${n.at(-1)}`,
      ),
    ]);
    expect(client.lines.filter((line) => line.startsWith('stream ')).toSorted()).toEqual(
      [1, 2].map((n) => `stream ${n} SUBMIT_OUTCOME_ACCEPTED SUBMIT_OUTCOME_ACCEPTED`),
    );
    expect(await workers(group)).toEqual(['NODE_STATE_ONLINE']);

    worker.kill('SIGTERM');
    expect(await worker.exited()).toBe(0);
    expect(await workers(group)).toEqual([]);
  });
});

it.runIf(sized(false, true))(
  'a Python client calls a cluster with TLS and a token, as the documentation says',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'lts-python-access-'));
    const access = join(folder, 'access');
    await lts(['access', 'init', '--dir', access]);
    const authority = join(access, 'authority');
    const billing = ['--name', 'billing', '--role', 'submit', '--out', join(access, 'billing')];
    await lts(['token', 'create', '--authority', authority, ...billing]);
    const free = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0'];
    const suite = new ServiceProcess(['standalone', '--access', access, '--data-dir', join(folder, 'data'), ...free]);
    try {
      const address = await suite.address();
      const { text = '' } =
        allBlocks.find(({ page, language }) => page.endsWith('access.md') && language === 'python') ?? {};
      const submit = `
from lts.v1.job_pb2 import Job
from lts.v1.job_service_pb2 import SubmitJobRequest
from lts.v1.job_service_pb2_grpc import JobServiceStub
job = Job(task_id='secured', node_group='demo', type='echo')
print('outcome', JobServiceStub(channel).SubmitJob(SubmitJobRequest(job=job), timeout=10).result.outcome)`;
      const program = join(folder, 'secured.py');
      writeFileSync(
        program,
        text.replace('127.0.0.1:7410', address).replace('access/billing', join(access, 'billing')) + submit,
      );
      const client = start(program);
      expect({ code: await client.exited(), output: client.output }).toMatchObject({ code: 0 });
      expect(client.lines).toContain('outcome 1');
    } finally {
      await suite.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  },
);

describe('a Python worker', () => {
  it('maps and reduces with more parts than it has slots', async () => {
    const group = 'python-parts';
    const worker = start('worker.py', services.trackerAddress, group);
    const numbers = Array.from({ length: 30 }, (_, i) => i + 1);
    for (const task_id of ['a', 'b', 'c', 'd', 'e'])
      await submit({ task_id, node_group: group, type: 'sum', payload: Buffer.from(numbers.join()) });
    const runs = await eventually(async () => {
      const { instances } = await caller.call<ListInstancesResponse__Output>('AdminService/ListInstances', {
        node_group: group,
      });
      return instances.every(({ state }) => state === 'INSTANCE_STATE_SUCCEEDED') ? instances : undefined;
    });
    expect(runs.map(({ message }) => message)).toEqual(Array.from({ length: 5 }, () => '9455'));
    worker.kill();
  });

  it('stops a run that is cancelled', async () => {
    const group = 'python-cancel';
    const worker = start('worker.py', services.trackerAddress, group);
    await submit({ task_id: 'long', node_group: group, type: 'wait' });
    await eventually(async () => (await stateOf(group, 'long')) === 'INSTANCE_STATE_EXECUTING');
    const { outcome } = await caller.call<CancelJobResponse__Output>('JobService/CancelJob', {
      task_id: 'long',
      node_group: group,
    });
    expect(outcome).toBe('CANCEL_OUTCOME_CANCELLING');
    await eventually(async () => (await stateOf(group, 'long')) === 'INSTANCE_STATE_CANCELLED');
    worker.kill();
  });

  it('stops a run at its time limit', async () => {
    const group = 'python-limit';
    const worker = start('worker.py', services.trackerAddress, group);
    const job = { task_id: 'endless', node_group: group, type: 'wait', execution_timeout: 300 };
    const { result } = await submit(job);
    await eventually(async () => (await stateOf(group, 'endless')) === 'INSTANCE_STATE_FAILED');
    const { attempts } = await caller.call<ListAttemptsResponse__Output>('AdminService/ListAttempts', {
      instance_id: result?.instance_id,
    });
    expect(attempts).toMatchObject([{ outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message: 'TimeoutError()' }]);
    worker.kill();
  });

  it.runIf(sized(false, true))('stops its runs after the grace time without a tracker', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lts-python-'));
    const address = `127.0.0.1:${await lastingPort()}`;
    const flags = ['--listen', address, '--data-dir', dir, '--ping-interval', '200ms', '--lost-after', '500ms'];
    let tracker = new ServiceProcess(['job-tracker', ...flags]);
    const direct = new Caller(await tracker.address());
    onTestFinished(async () => {
      direct.close();
      await tracker.stop();
      rmSync(dir, { recursive: true, force: true });
    });
    const worker = start('worker.py', address, 'python-alone');
    const job = { task_id: 'long', node_group: 'python-alone', type: 'wait' };
    const { result } = await eventually(() =>
      direct.call<SubmitJobResponse__Output>('JobService/SubmitJob', { job }).catch(() => undefined),
    );
    const attempts = async (): Promise<string[]> => {
      const request = { instance_id: result?.instance_id };
      const answer = await direct.call<ListAttemptsResponse__Output>('AdminService/ListAttempts', request);
      return answer.attempts.map(({ outcome }) => outcome);
    };
    await eventually(async () => (await attempts()).length === 1);
    tracker.kill();
    await tracker.stop();
    // The worker tries once a second.
    await eventually(() => worker.lines.filter((line) => line.startsWith('lost ')).length >= 3);
    // Longer than the worker takes to come back.
    tracker = new ServiceProcess(['job-tracker', ...flags, '--lost-after', '10s']);
    await tracker.address();
    await eventually(async () => (await attempts().catch(() => [])).length === 2);
    expect((await attempts())[0]).toBe('ATTEMPT_OUTCOME_INTERRUPTED');
    worker.kill();
  });

  it('finishes its runs before it shuts down', async () => {
    const group = 'python-leave';
    const worker = start('worker.py', services.trackerAddress, group);
    await submit({ task_id: 'brief', node_group: group, type: 'wait', payload: Buffer.from('0.7') });
    // A task that is still on its way when the worker leaves goes to another one.
    await eventually(() => worker.lines.includes('run brief'));
    worker.kill('SIGTERM');
    expect(await worker.exited()).toBe(0);
    expect(await stateOf(group, 'brief')).toBe('INSTANCE_STATE_SUCCEEDED');
  });

  it('that is killed leaves its run to another worker', async () => {
    const group = 'python-killed';
    const first = start('worker.py', services.trackerAddress, group);
    const { result } = await submit({ task_id: 'moved', node_group: group, type: 'wait', payload: Buffer.from('0.5') });
    await eventually(async () => (await stateOf(group, 'moved')) === 'INSTANCE_STATE_EXECUTING');
    const before = await masterToken(first);
    first.kill();
    const second = start('worker.py', services.trackerAddress, group);
    await eventually(async () => (await stateOf(group, 'moved')) === 'INSTANCE_STATE_SUCCEEDED');
    expect(await masterToken(second)).toBeGreaterThan(before);
    const { attempts } = await caller.call<ListAttemptsResponse__Output>('AdminService/ListAttempts', {
      instance_id: result?.instance_id,
    });
    expect(attempts.map(({ attempt, outcome }) => [attempt, outcome])).toEqual([
      [1, 'ATTEMPT_OUTCOME_LOST'],
      [2, 'ATTEMPT_OUTCOME_SUCCESS'],
    ]);
  });

  it.runIf(sized(false, true))(
    'finds the owner of its group through any tracker, and the next owner when that shuts down or dies',
    async () => {
      const cluster = await Cluster.start({ trackers: 3 });
      try {
        const [a, b, c] = ['a', 'b', 'c'].map((name) => cluster.tracker(name)) as [Tracker, Tracker, Tracker];
        const nodeGroup = 'python-moves';
        const worker = start('worker.py', [c, b, a].map(({ address }) => address).join(','), nodeGroup);
        /** Runs a job through the owner, and returns its attempts. */
        const runs = async (owner: Tracker, task: string): Promise<string[]> => {
          const client = await DirectClient.connect(owner.address);
          const result = await client.submit({ task_id: task, node_group: nodeGroup, payload: Buffer.from('hi') });
          client.close();
          if (result instanceof LtsError) throw result;
          await eventually(
            async () => (await owner.admin.instance(result.instance_id)).state === 'INSTANCE_STATE_SUCCEEDED',
            {
              what: `${owner.name} has run ${task}; the worker wrote:\n${worker.output}`,
            },
          );
          return (await owner.admin.attempts(result.instance_id)).map(({ outcome }) => outcome);
        };
        expect(await runs(a, 'first')).toEqual(['ATTEMPT_OUTCOME_SUCCESS']);

        expect(await a.process.stop()).toBe(0);
        const second = await cluster.owner();
        expect(await runs(second, 'after it left')).toEqual(['ATTEMPT_OUTCOME_SUCCESS']);

        await second.kill();
        const third = await cluster.owner();
        expect(await runs(third, 'after it died')).toEqual(['ATTEMPT_OUTCOME_SUCCESS']);
        expect([b, c]).toContain(third);
        worker.kill('SIGTERM');
        expect(await worker.exited()).toBe(0);
      } finally {
        await cluster.stop();
      }
    },
  );
});
