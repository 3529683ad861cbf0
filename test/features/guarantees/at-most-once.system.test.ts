/** Runs with `on_worker_loss: FAIL` whose workers stop while they only wait for their parts. */
import { Client } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { NewJob } from '../../../shared/job/new-job.ts';
import { Outcome, RetryLater, type Runner } from '../../../services/task-tracker/index.ts';
import { WorkerNode } from '../../../services/task-tracker/session/worker-node.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { newId } from '../../../shared/ids.ts';
import { type Host, minuteMs, type PlayedWorker, Stage } from '../../harness/played/stage.ts';

const name = { task_id: 't', node_group: 'a' };
const atMostOnce = { type: 'bill', on_worker_loss: 'FAIL' } as const;
const mails = ['x', 'y'].map((part) => ({ name: part, type: 'mail', payload: part }));
const work = methodNamed('WorkerService/Work');

interface Billing {
  stage: Stage;
  /** Calls of the runner and of its parts, in their order. */
  effects: string[];
  /** The worker on which the runner was called first. */
  first: PlayedWorker;
  /** Starts a worker for the run, without a runner for its parts. */
  startBiller: () => Promise<PlayedWorker>;
  /** Starts a worker for the parts, and lets them end. */
  runParts: () => Promise<void>;
  /** Returns the state and the message of the run. */
  outcome: () => Promise<string>;
}

type Ending = (context: Parameters<Runner>[0], host: Host) => unknown;

/**
 * Starts a run that adds two parts and then ends as `ending` does. No worker runs the parts yet.
 *
 * @param waits whether it waits for the parts with `runParts`
 */
async function startBilling(
  ending: Ending = () => 'billed',
  job: Partial<NewJob> = atMostOnce,
  waits = false,
): Promise<Billing> {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  const billOn =
    (host: Host): Runner =>
    async (context) => {
      effects.push('bill');
      await (waits ? context.runParts('mails', mails) : context.addParts(mails));
      return ending(context, host);
    };
  const mail: Runner = ({ job: part }) => void effects.push(part.payload.toString());
  const startBiller = async (): Promise<PlayedWorker> => {
    const worker = await stage.startWorker('a', (host) => ({ runners: { bill: billOn(host) } }));
    await stage.settle();
    return worker;
  };
  const runParts = async (): Promise<void> => {
    await stage.startWorker('a', () => ({ runners: { mail } }));
    await stage.advance(minuteMs);
  };
  await stage.during(stage.client.submit({ ...name, ...job }));
  const outcome = async (): Promise<string> => {
    const { state, message } = await stage.during(stage.client.get(name));
    return `${state.replace('INSTANCE_STATE_', '')}: ${message}`;
  };
  return { stage, effects, first: await startBiller(), startBiller, runParts, outcome };
}

/** Connects a worker that does not know kept endings. Each task that it gets counts as a call of the runner. */
async function startPlainWorker({ stage, effects }: Billing): Promise<void> {
  const stream = openClient(Client, stage.address).makeBidiStreamRequest(
    work.path,
    work.requestSerialize,
    work.responseDeserialize,
  );
  stream.on('error', () => undefined);
  stream.on('data', ({ owns, tasks, ping }: WorkResponse__Output) => {
    if (ping) stream.write({ pong: { nonce: ping.nonce } });
    if (tasks) effects.push(...tasks.tasks.map(() => 'plain bill'));
    if (!owns) return;
    stream.write({ inventory: { end: true, question: owns.question } });
    stream.write({ slots: { granted: 10 } });
  });
  stream.write({
    hello: { node_id: 'plain', node_group: 'a', incarnation: newId(), work_threads: 10, types: ['bill'] },
  });
  await stage.settle();
}

it('a run between two workers shows its kept outcome as plain text', async () => {
  const { stage, first, outcome } = await startBilling();
  await stage.stop(first);
  expect(await outcome()).toMatch(/^READY: .* had returned SUCCESS: billed$/);
});

it('a run survives deployments, kills of the workers that took it over, and restarts of the tracker', async () => {
  const { stage, effects, first, startBiller, runParts, outcome } = await startBilling();
  await stage.stop(first);
  await stage.restartTracker();
  for (let stops = 0; stops < 4; stops++) await stage.stop(await startBiller());
  for (let kills = 0; kills < 2; kills++) {
    const worker = await startBiller();
    await stage.restartTracker();
    await stage.kill(worker);
  }
  await startBiller();
  await runParts();
  expect([await outcome(), effects]).toEqual(['SUCCEEDED: billed', ['bill', 'x', 'y']]);
});

it('a wait that loses max_lost workers ends the run', async () => {
  const billing = await startBilling(undefined, { ...atMostOnce, max_lost: 2 });
  const { stage, effects, first, startBiller, runParts, outcome } = billing;
  await stage.stop(first);
  await stage.kill(await startBiller());
  await stage.restartTracker();
  await stage.kill(await startBiller());
  await startBiller();
  await runParts();
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^LOST/), ['bill']]);
});

it.each([atMostOnce, { type: 'bill' }])('a run survives an outage beyond the grace time (%j)', async (job) => {
  const welcomed = vi.spyOn(WorkerNode.prototype, 'onWelcome');
  onTestFinished(() => welcomed.mockRestore());
  const { stage, effects, runParts, outcome } = await startBilling(undefined, job);
  // The played grace time never ends by itself.
  await stage.restartTracker(() => (welcomed.mock.contexts[0] as WorkerNode).abortAll('lost'));
  await runParts();
  expect([await outcome(), effects]).toEqual(['SUCCEEDED: billed', ['bill', 'x', 'y']]);
  expect(await stage.during(stage.client.get(name))).toMatchObject({ attempt: 2 });
});

const daily = { repeat_interval: 1_440 * minuteMs, repeat_count: -1, max_retry_times: 1 };

it.each<[string, Ending]>([
  ['SUCCEEDED: billed', () => 'billed'],
  ['FAILED: busy', () => new RetryLater('1m', 'busy')],
  ['CANCELLED: tired', () => Outcome.sleep('1m', 'tired')],
])('a run of a deleted schedule survives deployments, and ends as it would have: %s', async (expected, ending) => {
  const billing = await startBilling(ending, { ...atMostOnce, ...daily });
  const { stage, effects, first, startBiller, runParts, outcome } = billing;
  await stage.during(stage.client.schedules.delete(name));
  await stage.stop(first);
  await stage.restartTracker();
  await stage.stop(await startBiller());
  await startBiller();
  await runParts();
  await stage.advance(60 * minuteMs);
  expect([await outcome(), effects]).toEqual([expected, ['bill', 'x', 'y']]);
});

it('a run that ends at a hand-over shows the outcome of its runner as text', async () => {
  const { stage, first, outcome } = await startBilling(undefined, { type: 'bill', ...daily });
  await stage.during(stage.client.schedules.delete(name));
  await stage.stop(first);
  expect(await outcome()).toBe(
    'CANCELLED: the worker stopped during the wait for the parts, after the runner had returned SUCCESS: billed',
  );
});

it('a step of a workflow survives a deployment', async () => {
  const job = { workflow: { steps: [{ name: 's', job: atMostOnce }] } };
  const { stage, effects, first, startBiller, runParts, outcome } = await startBilling(undefined, job);
  await stage.stop(first);
  await startBiller();
  await runParts();
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), ['bill', 'x', 'y']]);
});

it.each([false, true])('a run waits for a worker that knows kept endings (tracker restarts: %s)', async (restarts) => {
  const billing = await startBilling();
  const { stage, effects, first, startBiller, runParts, outcome } = billing;
  await stage.stop(first);
  if (restarts) await stage.restartTracker();
  await startPlainWorker(billing);
  await runParts();
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^READY/), ['bill', 'x', 'y']]);
  expect(JSON.stringify(await stage.during(stage.client.explain(name)))).toContain('kept_endings');
  await startBiller();
  expect([await outcome(), effects]).toEqual(['SUCCEEDED: billed', ['bill', 'x', 'y']]);
});

it.each(['sleep', 'later'] as const)('after a kept %s, the loss of a worker ends the run again', async (pause) => {
  const ending: Ending = ({ attempt }, host) =>
    attempt === 1 ? (pause === 'sleep' ? Outcome.sleep('1h') : new RetryLater('1h')) : host.spend(600 * minuteMs);
  const billing = await startBilling(ending, { ...atMostOnce, max_retry_times: 1 });
  const { stage, effects, first, startBiller, runParts, outcome } = billing;
  await stage.stop(first);
  const second = await startBiller();
  await runParts();
  expect(effects).toEqual(['bill', 'x', 'y']);
  await stage.advance(60 * minuteMs);
  await stage.kill(second);
  await startBiller();
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^LOST/), ['bill', 'x', 'y', 'bill']]);
});

it.each<[string, boolean, 'abort' | 'kill']>([
  ['its runner has not returned within the grace time', true, 'abort'],
  ['the worker is killed that alone has its outcome', false, 'kill'],
])('a run is lost if %s', async (_name, waits, how) => {
  const { stage, effects, first, startBiller, runParts, outcome } = await startBilling(undefined, atMostOnce, waits);
  await stage[how](first);
  await startBiller();
  await runParts();
  expect([await outcome(), effects]).toEqual([expect.stringMatching(/^LOST/), ['bill']]);
});

it.each([atMostOnce, { type: 'bill' }])(
  'a runner that works on after its wait gets the grace time (%j)',
  async (job) => {
    const ending: Ending = async ({ signal }, host) => {
      await host.spend(10 * minuteMs);
      signal.throwIfAborted();
      return 'summed up';
    };
    const { stage, effects, first, startBiller, runParts, outcome } = await startBilling(ending, job, true);
    await runParts();
    await startBiller();
    await stage.stop(first);
    await stage.advance(20 * minuteMs);
    expect([await outcome(), effects]).toEqual(['SUCCEEDED: summed up', ['bill', 'x', 'y']]);
  },
);

it('a runner that is in its wait gets the grace time, because no other worker could go on', async () => {
  const { stage, effects, first, runParts, outcome } = await startBilling(() => 'summed up', atMostOnce, true);
  await stage.stop(first);
  await runParts();
  expect([await outcome(), effects]).toEqual(['SUCCEEDED: summed up', ['bill', 'x', 'y']]);
});
