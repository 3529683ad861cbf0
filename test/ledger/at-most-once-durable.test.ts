/** Durable runs with `on_worker_loss: FAIL` whose wait for parts outlasts the grace time of a shutdown. */
import { expect, it, onTestFinished } from 'vitest';
import { durable, type DurableContext, type Runner } from '../../services/task-tracker/index.js';
import { type Host, minuteMs, Stage } from './stage.js';

const name = { task_id: 't', node_group: 'a' };
const parts = ['x', 'y'].map((part) => ({ name: part, type: 'mail', payload: part }));

type Wait = (context: DurableContext, host: Host) => Promise<{ failed: number }>;

const addAndWait: Wait = async ({ addParts, waitForParts }) => {
  await addParts(parts);
  return waitForParts();
};

/** Plays a run that charges, waits and books, over two deployments. Returns its end and its effects. Part y fails. */
async function play(wait: Wait): Promise<[string, string[]]> {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  const billOn = (host: Host): Runner =>
    durable(async (context) => {
      await context.step('charge', () => void effects.push('charge'));
      const { failed } = await wait(context, host);
      await context.step('book', () => void effects.push('book'));
      return `${failed} failed`;
    });
  const mail: Runner = ({ job }) => {
    effects.push(job.payload.toString());
    if (job.taskId === 'y') throw new Error('no such address');
  };
  await stage.during(stage.client.submit({ ...name, type: 'bill', on_worker_loss: 'FAIL' }));
  for (let deployments = 0; deployments < 2; deployments++) {
    const worker = await stage.startWorker('a', (host) => ({ runners: { bill: billOn(host) } }));
    await stage.advance(minuteMs);
    await stage.abort(worker);
  }
  await stage.startWorker('a', (host) => ({ runners: { bill: billOn(host), mail } }));
  await stage.advance(60 * minuteMs);
  const { state, message } = await stage.during(stage.client.get(name));
  return [`${state.replace('INSTANCE_STATE_', '')}: ${message}`, effects];
}

it.each<[string, Wait]>([
  ['outside steps', addAndWait],
  [
    'in a step',
    async ({ step, addParts, waitForParts }) => {
      await step('add', () => addParts(parts.values()));
      return waitForParts();
    },
  ],
])('a run that has added its parts %s goes on, and repeats no step', async (_name, wait) => {
  expect(await play(wait)).toEqual(['SUCCEEDED: 1 failed', ['charge', 'x', 'y', 'book']]);
});

it.each<[string, Wait]>([
  ['it waits inside a step', (context, host) => context.step('all', () => addAndWait(context, host))],
  [
    'a step runs beside the wait',
    async ({ step, addParts, waitForParts }, host) => {
      await addParts(parts);
      const slow = step('slow', ({ signal }) => host.spend(10 * minuteMs).then(() => signal.throwIfAborted()));
      return (await Promise.all([waitForParts(), slow]))[0];
    },
  ],
  [
    'a replay would read the source of its parts again',
    async ({ addParts, waitForParts }) => {
      await addParts(parts.values());
      return waitForParts();
    },
  ],
  [
    'its code has seen the abort',
    (context, host) => {
      context.signal.addEventListener('abort', () => undefined);
      return addAndWait(context, host);
    },
  ],
])('a run is lost if %s', async (_name, wait) => {
  expect(await play(wait)).toEqual([expect.stringMatching(/^LOST/), ['charge']]);
});
