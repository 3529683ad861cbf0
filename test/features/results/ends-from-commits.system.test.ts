import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Instance, NewJob } from '../../../services/job-client/index.ts';
import { EndWaiter } from '../../../services/job-client/jobs/wait-for-end.ts';
import { RecentRuns } from '../../../services/job-tracker/core/reads/watches/recent-runs.ts';
import { RunEnds } from '../../../services/job-tracker/core/reads/run-ends.ts';
import { DoNotRetry, type RunnerContext } from '../../../services/task-tracker/index.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';

const node_group = 'awaited';
const untilAborted = ({ signal }: RunnerContext): Promise<void> => sleep(3_600_000, undefined, { signal });

/** One kind of end. `act` ends the run from outside. */
interface End {
  state: string;
  job?: Partial<NewJob> & { delay?: string };
  run: (context: RunnerContext) => unknown;
  act?: (suite: Suite, id: string) => Promise<unknown>;
  /** Set if the run ends in a queue. */
  isRead?: true;
}

const cancel = (suite: Suite, instance_id: string): Promise<unknown> => suite.client.cancel({ instance_id });
const fail = (error: Error) => (): Promise<never> => Promise.reject(error);
const retries = { max_retry_times: 2, retry_policy: { delay: 1 } };

const ends: Record<string, End> = {
  'a success': { state: 'SUCCEEDED', run: () => '订单 7 \0 \ud800 done', job: { task_id: '订单/7 a@b.example' } },
  'a success with a key, a past time and a period': {
    state: 'SUCCEEDED',
    run: () => 'ok',
    job: { limit_key: 'acme', trigger_time: 1_700_000_000_000, data_period: { unit: 'DAY' } },
  },
  'a cut result of a large job': {
    state: 'SUCCEEDED',
    run: () => 'x'.repeat(100_000),
    job: { payload: 'y'.repeat(100_000) },
  },
  'a success after a retry': {
    state: 'SUCCEEDED',
    run: ({ attempt }) => (attempt === 1 ? fail(new Error('once'))() : 'ok'),
    job: retries,
  },
  'a failure without retries': { state: 'FAILED', run: fail(new DoNotRetry('no such order')) },
  'a failure after the last retry': { state: 'FAILED', run: fail(new Error('always')), job: retries },
  'a timeout': { state: 'FAILED', run: untilAborted, job: { execution_timeout: 1_000 } },
  'a cancel on the worker': { state: 'CANCELLED', run: untilAborted, act: cancel },
  'a loss': {
    state: 'LOST',
    run: untilAborted,
    job: { on_worker_loss: 'FAIL' },
    act: (suite) => suite.stopWorkers('own'),
  },
  'a cancel in the queue': { state: 'CANCELLED', run: () => 'ok', job: { delay: '1d' }, act: cancel, isRead: true },
  'a replacement': {
    state: 'REPLACED',
    run: () => 'ok',
    job: { task_id: 'replaced', delay: '1d' },
    act: (suite) => suite.client.submit({ node_group, task_id: 'replaced', delay: '1d', replace_on_exist: true }),
    isRead: true,
  },
};

describe.each(['sqlite', 'postgres'] as const)('a waiting caller on %s', (store) => {
  const suite = new Suite();
  beforeAll(async () => {
    await suite.start(store);
    // A tracker remembers new runs only after a caller has waited.
    const watches = vi.spyOn(RunEnds.prototype, 'watch');
    const { instance_id } = await suite.client.submit({ node_group, task_id: 'first', delay: '1d' });
    const waited = suite.client.wait({ instance_id, node_group }).catch(() => undefined);
    await eventually(() => watches.mock.calls.length > 0);
    await Promise.all([cancel(suite, instance_id), waited]);
  });
  afterEach(() => vi.restoreAllMocks());
  afterAll(() => suite.stop());

  it.each(Object.entries(ends))('gets what a read gives after %s', async (name, { state, job, run, act, isRead }) => {
    const watches = vi.spyOn(RunEnds.prototype, 'watch');
    const fromMemory = vi.spyOn(RecentRuns.prototype, 'endedRow');
    const answers = vi.spyOn(EndWaiter.prototype, 'end');
    const { instance_id } = await suite.client.submit({ node_group, task_id: name, ...job });
    const waited = suite.client.wait({ instance_id, node_group }).catch(() => undefined);
    await eventually(() => watches.mock.calls.some(([awaited]) => awaited.instance_id === instance_id));
    let hasBegun = false;
    const runners = (context: RunnerContext): unknown => {
      hasBegun = true;
      return run(context);
    };
    await suite.startWorker('own', { nodeGroup: node_group, runners });
    await eventually(() => hasBegun || isRead);
    await act?.(suite, instance_id);
    await waited;
    await suite.stopWorkers('own');

    // The run has ended, so a second wait reads it.
    await suite.client.wait({ instance_id, node_group }).catch(() => undefined);
    const [answer, read] = await Promise.all(answers.mock.results.map(({ value }) => value as Promise<Instance>));
    expect(answer).toMatchObject({ instance_id, state: `INSTANCE_STATE_${state}` });
    expect(answer).toEqual(read);
    expect(fromMemory.mock.results.filter(({ value }) => value !== undefined)).toHaveLength(isRead ? 0 : 1);
  });
});
