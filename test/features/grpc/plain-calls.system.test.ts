// System parts: grpcurl.
import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemPart } from '../../kit/system-parts.ts';
import { GrpcurlCall } from '../../harness/protocol/grpcurl-call.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { eventually } from '../../kit/eventually.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';

let services: TrackerAndGateway;
let caller: Caller;
beforeAll(async () => {
  services = await startTrackerAndGateway();
  caller = new Caller(services.gatewayAddress);
});
afterAll(async () => {
  caller.close();
  await services.stop();
});

const names = { task_id: 't', node_group: 'g' };

describe.each(['gatewayAddress', 'trackerAddress'] as const)('an error at the %s', (node) => {
  it.each([
    ['job.retry_policy.delay', 'JobService/SubmitJob', { job: { ...names, retry_policy: { delay: -1 } } }],
    ['job.cron_expression', 'JobService/SubmitJob', { job: { ...names, cron_expression: 'soon' } }],
    [
      'job.workflow.steps[0].job.max_retry_times',
      'JobService/SubmitJob',
      { job: { ...names, type: 'lts.workflow', workflow: { steps: [{ name: 'a', job: { max_retry_times: -5 } }] } } },
    ],
    ['page_token', 'AdminService/ListInstances', { page_token: 'x' }],
    ['submit_node_group', 'FeedbackService/WatchResults', { submit_node_group: '/' }],
  ])('shows grpcurl the field %s', async (field, method, request) => {
    const text = await new GrpcurlCall(services[node], method, request).output(67);
    expect(text).toMatch(/google.rpc.ErrorInfo.*"reason": "\w*INVALID.*google.rpc.BadRequest/s);
    expect(text).toContain(`"field": "${field}"`);
  });

  it('has only a reason if no field is wrong', async () => {
    const text = await new GrpcurlCall(services[node], 'AdminService/GetInstance', names).output(69);
    expect(text).toContain('"reason": "INSTANCE_NOT_FOUND"');
    expect(text).not.toContain('BadRequest');
  });

  it('has types that reflection knows', () => {
    const args = ['-plaintext', services[node], 'describe', 'google.rpc.BadRequest'];
    expect(execFileSync(systemPart('grpcurl'), args, { encoding: 'utf8' })).toContain('field_violations = 1');
  });
});

const call = <Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> =>
  caller.call(name, request);

/** Returns the lengths of the pages of a list, and checks that no entry comes twice. */
async function pages(name: UnaryName, list: string, request: object): Promise<number[]> {
  const all: object[][] = [];
  let page_token = '';
  do {
    const page = await caller.call<Record<string, unknown>>(name, { ...request, page_token });
    all.push(page[list] as object[]);
    page_token = String(page['next_page_token']);
  } while (page_token !== '');
  expect(new Set(all.flat().map((entry) => JSON.stringify(entry))).size).toBe(all.flat().length);
  return all.map(({ length }) => length);
}

it('lowers a wait of a day', async () => {
  const { result } = await call('JobService/SubmitJob', { job: { task_id: 'idle', node_group: 'idle' } });
  const [wait, node] = [86_400_000, { node_group: 'empty', node_id: 'n' }];
  const replies = await Promise.all([
    call('AdminService/GetInstance', { instance_id: result?.instance_id ?? '', wait }),
    call('TaskService/TakeTasks', { ...node, types: ['t'], wait }),
    call('TaskService/ExchangeTasks', { ...node, poll: { types: ['t'], wait } }),
  ]);
  expect(replies).toMatchObject([{ instance: { state: 'INSTANCE_STATE_READY' } }, { tasks: [] }, { tasks: [] }]);
});

it('lowers a page size, and has the rest on the next page', async () => {
  const job = { node_group: 'many', need_feedback: true, submit_node_group: 'shop' };
  for (const batch of ['a', 'b'])
    await call('JobService/SubmitJobs', {
      jobs: Array.from({ length: 501 }, (_, n) => ({ ...job, task_id: batch + n })),
    });
  const request = { node_group: 'many', page_size: 5_000 };
  expect(await pages('AdminService/ListInstances', 'instances', request)).toEqual([1_000, 2]);
  expect(await pages('JobService/CancelJobs', 'instances', request)).toEqual([1_000, 2]);
  expect(await pages('AdminService/ListFeedback', 'entries', { page_size: 5_000 })).toEqual([1_000, 2]);
});

it('has pages of types and of failures', async () => {
  const node = { node_group: 'failing', node_id: 'n' };
  for (const type of ['mail', 'resize', 'export']) {
    await call('JobService/SubmitJob', { job: { node_group: 'failing', task_id: type, type } });
    const task = await eventually(
      async () => (await call('TaskService/TakeTasks', { ...node, types: [type] })).tasks[0],
    );
    await call('TaskService/EndTask', {
      ...task,
      ...node,
      outcome: 'ATTEMPT_OUTCOME_FAILED',
      message: `cannot ${type}`,
    });
  }
  const request = { node_group: 'failing', page_size: 2 };
  await eventually(async () => (await pages('StatisticsService/ListTypes', 'types', request)).join() === '2,1');
  expect(await pages('StatisticsService/ListFailures', 'causes', request)).toEqual([2, 1]);
});

it('shows the leader in a short summary of the cluster', async () => {
  const text = await new GrpcurlCall(services.gatewayAddress, 'AdminService/GetCluster', { summary: true }).output();
  expect(text).toMatch(/"leader": true.*"store": "OK"/s);
  expect(text).not.toMatch(/"(owners|owned|holders)"/);
});

it('gives a result to a poll without a lease, and only acknowledges for one that names a result', async () => {
  const [group, ids] = [{ submit_node_group: 'polling' }, [] as string[]];
  for (const task_id of ['first', 'second']) {
    const job = { task_id, node_group: 'unserved', need_feedback: true, ...group };
    ids.push((await call('JobService/SubmitJob', { job })).result?.instance_id ?? '');
    await call('JobService/CancelJob', { task_id, node_group: 'unserved' });
  }
  const { result } = await call('FeedbackService/TakeFeedback', group);
  expect(result?.instance_id).toBe(ids[0]);
  const acknowledged = await call('FeedbackService/TakeFeedback', { ...group, feedback_id: result?.feedback_id ?? '' });
  expect(acknowledged.result).toBeNull();
  expect((await call('FeedbackService/TakeFeedback', group)).result?.instance_id).toBe(ids[1]);
  expect((await call('FeedbackService/TakeFeedback', group)).result).toBeNull();
});

// Last, since it stops the tracker.
it('has pages of the FailStore', async () => {
  await services.tracker.stop();
  await call('JobService/SubmitJobs', { jobs: ['a', 'b', 'c', 'd'].map((task_id) => ({ task_id, node_group: 'g' })) });
  expect(await pages('FailStoreService/ListEntries', 'entries', { page_size: 2 })).toEqual([2, 2]);
});
