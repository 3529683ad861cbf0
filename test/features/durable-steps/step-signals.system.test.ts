import { once } from 'node:events';
import { expect, it } from 'vitest';
import { durable } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { job } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

it.each([
  ['its own signal', 'step', false, ['page 2']],
  ["the runner's signal", 'runner', false, ['page 2', 'mail']],
  ['its own signal, and calls markDone', 'step', true, []],
])('a step that returns at a stop after reading %s', async (_, source, isDone, repeated) => {
  let hasStopped = false;
  const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
    saga: durable(async (context) => {
      const { step, attempt, markDone } = context;
      await Promise.all([
        step('pages', async (own) => {
          done.push(`page ${attempt}`);
          if (attempt === 1) await once((source === 'step' ? own : context).signal, 'abort');
          if (isDone) markDone();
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
  expect(effects).toEqual(['page 1', 'mail', ...repeated]);
});

it.each([
  ['ends 30 s late', '40s', 'SUCCEEDED', ['begun', 'charge', 'refund']],
  ['goes on past the stop wait', '71s', 'FAILED', ['begun', 'charge']],
])('a step that ignores its timeout and %s is not overtaken by its catch', async (_, time, state, expected) => {
  const bank = Promise.withResolvers<void>();
  const { lts, effects, stateOf } = await scene((done) => ({
    saga: durable(({ step }) =>
      step('charge', () => (done.push('begun'), bank.promise.then(() => done.push('charge'))), {
        execution_timeout: '10s',
        retries: 0,
      }).catch(() => step('refund', () => done.push('refund'))),
    ),
  }));
  const { instance_id } = await lts.client.submit({ ...job, max_retry_times: 1 });
  await eventually(() => effects.length > 0);
  await lts.advance(time, { whileRunning: true });
  bank.resolve();
  expect([await stateOf({ instance_id, node_group: 'g' }), effects]).toEqual([state, expected]);
});
