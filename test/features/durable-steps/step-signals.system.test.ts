import { once } from 'node:events';
import { expect, it } from 'vitest';
import { durable } from '../../../services/task-tracker/index.js';
import { eventually } from '../../kit/eventually.js';
import { job } from './saga.js';
import { scene } from '../../harness/played/scene.js';

/** Each way gets the runner's signal outside of steps, and returns how a step waits for its abort. */
const ways: [string, (signal: AbortSignal) => () => Promise<unknown>, string[]][] = [
  ['reads it', (signal) => () => eventually(() => signal.aborted), []],
  ['listens to it', (signal) => () => once(signal, 'abort'), []],
  ['combines it', (signal) => () => once(AbortSignal.any([signal]), 'abort'), []],
  [
    'gets it from code outside of steps',
    (signal) => {
      const combined = AbortSignal.any([signal]);
      return () => eventually(() => combined.aborted);
    },
    ['mail'],
  ],
];

it.each(ways)("a step that stops early by the runner's signal runs again if it %s", async (_, prepare, repeated) => {
  let hasStopped = false;
  const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
    saga: durable(async ({ step, signal, attempt }) => {
      const untilAbort = prepare(signal);
      await Promise.all([
        step('pages', async () => {
          done.push(`page ${attempt}`);
          if (attempt === 1) await untilAbort();
          hasStopped = true;
        }),
        step('mail', () => (done.push('mail'), eventually(() => hasStopped))),
      ]);
    }),
  }));
  const { instance_id } = await lts.client.submit(job);
  await eventually(() => effects.length === 2);
  await worker.drain();
  await startWorker();
  expect(await stateOf({ instance_id, node_group: 'g' })).toBe('SUCCEEDED');
  expect(effects).toEqual(['page 1', 'mail', 'page 2', ...repeated]);
  expect((await lts.logs(instance_id))[0]).toMatch(/step pages .*Outcome\.success\(\)/);
});

it('a step that stops early by a signal that an earlier step has combined runs again', async () => {
  const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
    saga: durable(async ({ step, signal, attempt }) => {
      let combined: AbortSignal | undefined;
      await step('connect', () => void (combined = AbortSignal.any([signal])));
      await step('pages', () => (done.push(`page ${attempt}`), eventually(() => combined?.aborted ?? true)));
    }),
  }));
  const { instance_id } = await lts.client.submit(job);
  await eventually(() => effects.length > 0);
  await worker.drain();
  await startWorker();
  expect([await stateOf({ instance_id, node_group: 'g' }), effects]).toEqual(['SUCCEEDED', ['page 1', 'page 2']]);
});
