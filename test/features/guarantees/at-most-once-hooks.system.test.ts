/** Jobs with shards and `on_worker_loss: FAIL` whose workers stop before, in or between their hooks. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { JobRetry } from '../../../services/job-client/index.ts';
import { Outcome, type Runner, type RunnerWithOptions } from '../../../services/task-tracker/index.ts';
import { OwnerCalls } from '../../../services/task-tracker/parts/owner-calls.ts';
import { WorkerNode } from '../../../services/task-tracker/session/worker-node.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { NewJob } from '../../../shared/job/new-job.ts';
import { type Host, minuteMs, type PlayedWorker, Stage } from '../../harness/played/stage.ts';

const name = { task_id: 't', node_group: 'a' };
const atMostOnce = { type: 'bill', on_worker_loss: 'FAIL' } as const;

interface Sharded {
  stage: Stage;
  /** Calls of the hooks and of the shards, in their order. */
  effects: string[];
  /** The worker that has cut the job. It runs no shard. */
  first: PlayedWorker;
  /** Returns the state and the message of the newest run. */
  outcome: () => Promise<string>;
}

it.each([
  ['returns', atMostOnce, /^SUCCEEDED: booked/],
  ['returns', { type: 'bill' }, /^SUCCEEDED: booked/],
  ['waits', atMostOnce, /^FAILED: .*after/],
])('a hook that adds a part and %s is called once across a deployment (%j)', async (how, job, ending) => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  const after: Runner = async ({ addParts, runParts }) => {
    effects.push('after');
    const parts = [{ name: 'receipt', type: 'mail' }];
    await (how === 'waits' ? runParts('receipts', parts) : addParts(parts));
    return 'booked';
  };
  const bill = { run: (): void => undefined, after };
  await stage.during(stage.client.submit({ ...name, ...job, sharding: { count: 2 } }));
  const first = await stage.startWorker('a', () => ({ runners: { bill } }));
  await stage.advance(minuteMs);
  await stage.abort(first);
  await stage.advance(minuteMs);
  await stage.startWorker('a', () => ({ runners: { bill, mail: () => void effects.push('receipt') } }));
  await stage.advance(minuteMs);
  const { state, message } = await stage.during(stage.client.get(name));
  const outcome = `${state.replace('INSTANCE_STATE_', '')}: ${message}`;
  expect([outcome, effects]).toEqual([expect.stringMatching(ending), ['after', 'receipt']]);
});

it('a hook is called if the interruption of the wait is stored after the end of the last shard', async () => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const runnersOf = (host: Host): Record<string, RunnerWithOptions> => ({
    bill: { run: () => host.spend(10 * minuteMs), after: () => 'booked' },
  });
  await stage.during(stage.client.submit({ ...name, ...atMostOnce, sharding: { count: 2 } }));
  const first = await stage.startWorker('a', (host) => ({ runners: runnersOf(host) }));
  await stage.advance(minuteMs);
  // The shards end at once, and in the same millisecond as the attempt.
  await stage.abort(first);
  await stage.startWorker('a', (host) => ({ runners: runnersOf(host) }));
  await stage.advance(minuteMs);
  expect(await stage.during(stage.client.get(name))).toMatchObject({ message: 'booked', attempt: 2 });
});

it('a job with shards survives a deployment of the worker that has cut it', async () => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const shards: number[] = [];
  const bill: Runner = ({ shard }) => void shards.push(shard?.index ?? -1);
  const job = { ...name, ...atMostOnce, sharding: { count: 2 }, placement: { tags: ['bank'] } };
  const run = await stage.during(stage.client.submit(job));
  const first = await stage.startWorker('a', () => ({ runners: { bill } }));
  await stage.settle();
  await stage.stop(first);
  await stage.startWorker('a', () => ({ runners: { bill }, tags: ['bank'] }));
  await stage.advance(minuteMs);
  const { state, attempt } = await stage.during(stage.client.get(run));
  expect([state, attempt, shards.toSorted((a, b) => a - b)]).toEqual(['INSTANCE_STATE_SUCCEEDED', 2, [0, 1]]);
});

/**
 * Starts a job with two shards, whose hooks and shards each take ten minutes after their effect.
 *
 * @param hooks code that a hook runs at its start, and whose value it returns
 */
async function startSharded(job: Partial<NewJob> = atMostOnce, hooks: Record<string, Runner> = {}): Promise<Sharded> {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  const startBiller = async (tags: string[] = []): Promise<PlayedWorker> => {
    const worker = await stage.startWorker('a', (host) => {
      const slow =
        (effect: string): Runner =>
        async (context) => {
          effects.push(effect);
          const value: unknown = await hooks[effect]?.(context);
          await host.spend(10 * minuteMs);
          context.signal.throwIfAborted();
          return value;
        };
      return { tags, runners: { bill: { before: slow('before'), run: slow('shard'), after: slow('after') } } };
    });
    await stage.settle();
    return worker;
  };
  const shards = { sharding: { count: 2 }, placement: { tags: ['bank'] } };
  await stage.during(stage.client.submit({ ...name, ...job, ...shards }));
  const first = await startBiller();
  await startBiller(['bank']);
  const outcome = async (): Promise<string> => {
    const { state, message } = await stage.during(stage.client.get(name));
    return `${state.replace('INSTANCE_STATE_', '')}: ${message}`;
  };
  return { stage, effects, first, outcome };
}

const all = ['before', 'shard', 'shard', 'after'];

it.each([5, 15, 25])(
  'a job with hooks survives a stop after %i minutes, whose grace time they meet',
  async (minutes) => {
    const { stage, effects, first, outcome } = await startSharded();
    await stage.advance(minutes * minuteMs);
    await stage.stop(first);
    await stage.advance(60 * minuteMs);
    expect([await outcome(), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), all]);
  },
);

describe.each(['abort', 'kill'] as const)('the %s of the worker that has cut a job with shards', (how) => {
  it.each([
    ['in before', 5, /^FAILED: .*before/, ['before']],
    ['between the hooks', 15, /^SUCCEEDED/, all],
    ['in after', 25, /^FAILED: .*after.*lts job retry/, all],
  ])('%s calls no hook twice', async (_name, minutes, ending, expected) => {
    const { stage, effects, first, outcome } = await startSharded();
    await stage.advance(minutes * minuteMs);
    await stage[how](first);
    await stage.advance(60 * minuteMs);
    expect([await outcome(), effects]).toEqual([expect.stringMatching(ending), expected]);
  });

  it('calls the hook again if the job may run twice', async () => {
    const { stage, effects, first, outcome } = await startSharded({ type: 'bill' });
    await stage.advance(25 * minuteMs);
    await stage[how](first);
    await stage.advance(60 * minuteMs);
    expect([await outcome(), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), [...all, 'after']]);
  });

  it('lets only a forced retry of the failed work call after again', async () => {
    const { stage, effects, first, outcome } = await startSharded();
    await stage.advance(25 * minuteMs);
    await stage[how](first);
    await stage.advance(minuteMs);
    const retry: JobRetry = { ...name, states: ['FAILED'], only_failed: true };
    expect((await stage.during(stage.client.retry(retry))).jobs).toMatchObject([{ reason: 'NOT_CHANGEABLE' }]);
    await stage.during(stage.client.retry({ ...retry, force: true }));
    await stage.advance(60 * minuteMs);
    expect([await outcome(), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), [...all, 'after']]);
  });
});

describe('a worker that is killed in the wait, and missed only after the last shard', () => {
  /** Kills the worker five minutes before the end of the shards. The tracker learns of it ten minutes later. */
  async function killInWait({ stage, first }: Sharded, meanwhile?: () => Promise<void>): Promise<void> {
    await stage.advance(15 * minuteMs);
    await stage.kill(first, () => stage.advance(10 * minuteMs).then(meanwhile));
  }

  it.each([false, true])('leaves after to the next attempt (tracker restarts: %s)', async (restarts) => {
    const sharded = await startSharded();
    const { stage, effects, outcome } = sharded;
    await killInWait(sharded, async () => (restarts ? stage.restartTracker() : undefined));
    await stage.advance(60 * minuteMs);
    expect([await outcome(), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), all]);
  });

  it('leaves the checkpoints of the hooks as they are, also over a sleep of after', async () => {
    const seen: unknown[] = [];
    const sharded = await startSharded(atMostOnce, {
      before: ({ save }) => save({ batch: 7 }),
      after: async ({ checkpoint, save }) => {
        if (seen.push(checkpoint) > 1) return 'booked';
        await save('half');
        return Outcome.sleep('1m');
      },
    });
    await killInWait(sharded);
    await sharded.stage.advance(60 * minuteMs);
    expect([await sharded.outcome(), seen]).toEqual(['SUCCEEDED: booked', [{ batch: 7 }, 'half']]);
  });
});

it('a worker that knows no marks gets the checkpoint as the hook has saved it', async () => {
  const { stage, first } = await startSharded(atMostOnce, { before: ({ save }) => save(7) });
  await stage.advance(15 * minuteMs);
  const hello = Reflect.get(WorkerNode.prototype, 'hello');
  const older = vi.spyOn(WorkerNode.prototype, 'hello').mockImplementation(function (this: WorkerNode) {
    return { ...hello.call(this), kept_endings: false };
  });
  const received = vi.spyOn(WorkerNode.prototype, 'onTasks');
  onTestFinished(() => [older, received].forEach((spy) => spy.mockRestore()));
  await stage.restartTracker();
  await stage.stop(first);
  expect(received.mock.calls.flatMap(([, tasks]) => tasks.map((task) => task.run_state?.checkpoint))).toEqual(['7']);
});

/** Lets saves fail while the condition holds. */
function refuseSaves(reason: 'UNSUPPORTED' | 'ATTEMPT_OVER', when: () => boolean): void {
  const call = Reflect.get(OwnerCalls.prototype, 'call');
  const spy = vi.spyOn(OwnerCalls.prototype, 'call').mockImplementation(function (this: OwnerCalls, ...args) {
    if (args[1] === 'JobService/SaveCheckpoint' && when()) return Promise.reject(new LtsError(reason, 'not saved'));
    return call.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

it.each(['UNSUPPORTED', 'ATTEMPT_OVER'] as const)('after is not called if its mark gets %s', async (reason) => {
  const { stage, effects, outcome } = await startSharded();
  refuseSaves(reason, () => effects.includes('shard'));
  await stage.advance(60 * minuteMs);
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^FAILED/), ['before', 'shard', 'shard']]);
});

it.each([10, 64 * 1024 - 2])('after is not called again if it has saved %i characters', async (length) => {
  const { stage, effects, first, outcome } = await startSharded(atMostOnce, {
    after: ({ save }) => save('x'.repeat(length)),
  });
  await stage.advance(25 * minuteMs);
  await stage.kill(first);
  await stage.advance(60 * minuteMs);
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^FAILED: .*hook after/), all]);
});

it('a run that has failed in after shows no checkpoint, and its retry needs no force', async () => {
  let calls = 0;
  const { stage, effects, outcome } = await startSharded(atMostOnce, {
    after: () => (++calls === 1 ? Outcome.failed('no ledger') : 'booked'),
  });
  await stage.advance(60 * minuteMs);
  expect((await stage.during(stage.client.get(name))).run_state?.checkpoint ?? '').toBe('');
  await stage.during(stage.client.retry({ ...name, states: ['FAILED'], only_failed: true }));
  await stage.advance(60 * minuteMs);
  expect([await outcome(), effects]).toEqual(['SUCCEEDED: booked', [...all, 'after']]);
});
