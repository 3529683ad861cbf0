import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Runner, TaskTracker } from '../../../services/task-tracker/index.ts';
import type { Task__Output } from '../../../shared/grpc/generated/lts/v1/Task.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';
import { eventually } from '../../kit/eventually.ts';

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

const call = <Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> =>
  caller.call(name, request as object);

async function submit(node_group: string, count: number): Promise<string[]> {
  const jobs = Array.from({ length: count }, (_, at) => ({ node_group, task_id: `job-${at}` }));
  return (await call('JobService/SubmitJobs', { jobs })).results.map(({ instance_id: id }) => id);
}

async function startWorker(nodeGroup: string, workThreads: number, runner: Runner): Promise<TaskTracker> {
  const options = { trackers: [services.trackerAddress], nodeGroup, workThreads, log: silentLogger };
  const worker = new TaskTracker({ ...options, dataDir: false, runners: { default: runner } });
  onTestFinished(() => worker.drain(0).then(() => undefined));
  await worker.start();
  return worker;
}

const runOf = async (instance_id: string): Promise<ResponseOf<'AdminService/GetInstance'>['instance']> =>
  (await call('AdminService/GetInstance', { instance_id })).instance;
const hasEnded = async (id = ''): Promise<boolean> => ((await runOf(id))?.ended_at ?? 0) > 0;
const linesOf = async (instance_id: string, more: RequestOf<'AdminService/ListLogs'> = {}): Promise<string[]> =>
  (await call('AdminService/ListLogs', { instance_id, ...more })).lines.map(({ text }) => text);

describe('a worker of Node.js', () => {
  it('keeps to its slots, and what waited behind a job that hangs runs elsewhere as its first attempt', async () => {
    const ids = await submit('hangs', 400);
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    const attempts = new Map<string, number[]>();
    let [running, most] = [0, 0];
    const note: Runner = ({ instanceId, attempt }) => void attempts.getOrInsert(instanceId, []).push(attempt);
    await startWorker('hangs', 2, async (context) => {
      note(context);
      most = Math.max(most, ++running);
      await (attempts.size > 300 ? released : sleep(1));
      running--;
    });
    await eventually(() => attempts.size === 302);
    await startWorker('hangs', 2, note);
    await eventually(() => attempts.size === ids.length);
    release();
    expect(most).toBe(2);
    expect(new Set([...attempts.values()].map(String))).toEqual(new Set(['1']));
  });

  it("has stored a short run's log with its end, and sends that of a run that goes on", async () => {
    const ids = await submit('logs', 200);
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    await startWorker('logs', 2, async ({ job, log }) => {
      log.info('发票 begins');
      await (job.taskId === 'job-100' ? released : sleep(1));
      log.warn('ends');
    });
    const [slow = '', last = ''] = [ids[100], ids.at(-1)];
    await eventually(() => hasEnded(last));
    await eventually(async () => (await linesOf(slow)).length === 1);
    release();
    await eventually(async () => (await linesOf(slow)).length === 2);
    await eventually(async () => (await linesOf(last)).length === 2);
    expect(await linesOf(last)).toEqual(['发票 begins', 'ends']);
  });
});

describe('a worker that polls', () => {
  type Exchange = RequestOf<'TaskService/ExchangeTasks'>;
  const named = ({ instance_id, attempt, fencing_token }: Task__Output): object => ({
    instance_id,
    attempt,
    fencing_token,
  });
  const done = (task: Task__Output): object => ({ ...named(task), outcome: 'ATTEMPT_OUTCOME_SUCCESS', ran_for: 1 });
  const back = (task: Task__Output): object => ({
    ...named(task),
    outcome: 'ATTEMPT_OUTCOME_INTERRUPTED',
    not_begun: true,
  });
  const exchange = (
    node_group: string,
    poll: Exchange['poll'],
    ends: object[] = [],
  ): Promise<ResponseOf<'TaskService/ExchangeTasks'>> =>
    call('TaskService/ExchangeTasks', { node_group, node_id: 'poller', ends, poll: { types: ['default'], ...poll } });

  /** Ends fifty jobs at once, and asks for one more. */
  async function afterMany(group: string, poll: Exchange['poll']): Promise<Task__Output[]> {
    await submit(group, 200);
    const { tasks } = await exchange(group, { max_tasks: 50, type_rules: poll?.type_rules ?? [] });
    return (await exchange(group, { max_tasks: 1, ...poll }, tasks.map(done))).tasks;
  }

  it('gets nothing ahead unless it asks', async () => {
    expect(await afterMany('plain', {})).toMatchObject([{ begin_within: 0 }]);
  });

  it('returns a task without an attempt, and a repeated return leaves the next one alone', async () => {
    const [inSlot, ahead] = await afterMany('asks', { held: 0 });
    if (ahead === undefined) throw new Error('no task came ahead');
    expect([inSlot?.begin_within, ahead.begin_within]).toEqual([0, 50]);
    await exchange('asks', { max_tasks: 0, held: 1_000 }, [back(ahead)]);
    expect(await runOf(ahead.instance_id)).toMatchObject({ state: 'INSTANCE_STATE_READY', attempt: 0 });

    expect((await exchange('asks', { max_tasks: 1 })).tasks).toMatchObject([
      { instance_id: ahead.instance_id, attempt: 1 },
    ]);
    const again = await exchange('asks', { max_tasks: 0, held: 1_000 }, [back(ahead)]);
    expect(again.ends).toMatchObject([{ error: null, was_over: true }]);
    expect(await runOf(ahead.instance_id)).toMatchObject({ state: 'INSTANCE_STATE_EXECUTING', attempt: 1 });
  });

  it('is asked for its tasks when one of them is cancelled', async () => {
    const [inSlot, ahead] = await afterMany('cancels', { held: 0 });
    if (inSlot === undefined || ahead === undefined) throw new Error('no task came ahead');
    await call('JobService/CancelJob', { node_group: 'cancels', instance_id: ahead.instance_id });
    expect(await exchange('cancels', { max_tasks: 0, held: 1_000 }, [done(inSlot)])).toMatchObject({ recall: true });
    await exchange('cancels', { max_tasks: 0, held: 1_000 }, [back(ahead)]);
    expect(await runOf(ahead.instance_id)).toMatchObject({ state: 'INSTANCE_STATE_CANCELLED' });
  });

  it('starts a cancel handler for the task in its slot, and none for the one that it returns', async () => {
    const type_rules = [{ type: 'default', on_cancel: true }];
    const [inSlot, ahead] = await afterMany('cleans', { held: 0, type_rules });
    if (inSlot === undefined || ahead === undefined) throw new Error('no task came ahead');
    for (const { instance_id } of [ahead, inSlot])
      await call('JobService/CancelJob', { node_group: 'cleans', instance_id });
    await exchange('cleans', { max_tasks: 0, type_rules }, [back(ahead)]);
    await exchange('cleans', { max_tasks: 0, type_rules }, [{ ...done(inSlot), outcome: 'ATTEMPT_OUTCOME_CANCELLED' }]);
    const handlers = async (): Promise<unknown[]> =>
      (await call('AdminService/ListInstances', { node_group: 'cleans', type: 'default.cancelled' })).instances;
    await eventually(async () => (await handlers()).length > 0);
    expect(await handlers()).toMatchObject([{ job: { task_id: `cancel:${inSlot.instance_id}` } }]);
  });

  it('has the lines of an extension and of the end in one log, page by page and from its end', async () => {
    const [id = ''] = await submit('pages', 1);
    const [task] = (await exchange('pages', {})).tasks as [Task__Output];
    const logs = (...texts: string[]): object[] => texts.map((text) => ({ text }));
    await call('TaskService/ExtendTask', { node_id: 'poller', ...named(task), logs: logs('a', 'b') });
    await exchange('pages', {}, [{ ...done(task), logs: logs('c', 'd', 'e') }]);

    const first = await call('AdminService/ListLogs', { instance_id: id, page_size: 3 });
    expect(first.lines.map(({ text }) => text)).toEqual(['a', 'b', 'c']);
    expect(await linesOf(id, { page_token: first.next_page_token })).toEqual(['d', 'e']);
    const newest = await call('AdminService/ListLogs', { instance_id: id, last: 2 });
    expect(newest.lines.map(({ text }) => text)).toEqual(['d', 'e']);
    expect(await linesOf(id, { last: 2, page_token: newest.start_token })).toEqual(['b', 'c']);
    expect(await linesOf(id, { attempt: 2 })).toEqual([]);
  });
});
