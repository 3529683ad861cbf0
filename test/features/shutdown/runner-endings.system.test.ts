import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { DoNotRetry, Outcome, Postpone, type Runner } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { scene, step } from '../../harness/played/scene.ts';
import { eventually } from '../../kit/eventually.ts';

const job = { task_id: 't', node_group: 'g', type: 'work' };

async function pollUntil(isOver: () => unknown): Promise<void> {
  while (!isOver()) await setTimeout(1);
}

describe('a runner that returns when its worker stops', () => {
  const ways: Record<string, (signal: AbortSignal) => Promise<unknown>> = {
    'reads aborted': (signal) => pollUntil(() => signal.aborted),
    'reads the reason': (signal) => pollUntil(() => signal.reason),
    'has a listener': (signal) => once(signal, 'abort'),
    'swallows the abort': (signal) => pollUntil(() => signal.throwIfAborted()).catch(() => undefined),
    'combines signals': (signal) => {
      const combined = AbortSignal.any([signal]);
      return pollUntil(() => combined.aborted);
    },
  };

  it.each(Object.entries(ways))('goes on elsewhere if it %s', async (_, untilAbort) => {
    const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
      work: async ({ checkpoint, save, signal }) => {
        if (checkpoint) return done.push('page 2');
        await save(1);
        done.push('page 1');
        await untilAbort(signal);
        return 'stopped';
      },
    }));
    const { instance_id } = await lts.client.submit(job);
    await eventually(() => effects.length > 0);
    await worker.drain();
    await startWorker();
    expect([await stateOf({ instance_id, node_group: 'g' }), effects]).toEqual(['SUCCEEDED', ['page 1', 'page 2']]);
  });

  it.each([
    ['LOST', 7, false, /call markDone\(\) before\n7$/],
    ['LOST', Outcome.success('7'), false, /call markDone\(\) before\n7$/],
    ['SUCCEEDED', 7, true, /^7$/],
  ])('ends %s if it runs at most once and returns %o (markDone: %s)', async (state, result, isDone, message) => {
    const work = jobType({ type: 'work', node_group: 'g', result: z.number(), on_worker_loss: 'FAIL' });
    const { lts, effects, worker, stateOf } = await scene((done) =>
      work.runner(async (_, { signal, markDone }) => {
        done.push('begun');
        await once(signal, 'abort');
        if (isDone) markDone();
        return result;
      }),
    );
    const { instance_id } = await lts.client.submit(work.job({}));
    await eventually(() => effects.length > 0);
    await worker.drain();
    expect(await stateOf({ instance_id, node_group: 'g' })).toBe(state);
    expect((await lts.client.get({ instance_id })).message).toMatch(message);
  });

  it.each([
    ['has not read the signal', false, ['charge']],
    ['has only read the signal', true, ['charge', 'charge']],
  ])('runs again unless it %s', async (_, readsSignal, charges) => {
    const { promise: stopped, resolve: onStop } = Promise.withResolvers<void>();
    const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
      work: async (context) => {
        // The library's own use of the signal does not count.
        await context.save(1);
        done.push('charge');
        if (readsSignal) expect(context.signal).toBeInstanceOf(AbortSignal);
        await stopped;
      },
      witness: ({ signal }) => (done.push('witness'), once(signal, 'abort').then(() => onStop(), onStop)),
    }));
    const { instance_id } = await lts.client.submit(job);
    await lts.client.submit({ ...job, task_id: 'witness', type: 'witness', on_worker_loss: 'FAIL' });
    await eventually(() => effects.length === 2);
    await worker.drain();
    await startWorker();
    expect(await stateOf({ instance_id, node_group: 'g' })).toBe('SUCCEEDED');
    expect(effects.filter((each) => each === 'charge')).toEqual(charges);
  });

  it('goes on elsewhere if it has caught the error of runParts', async () => {
    const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
      work: async ({ runParts, scheduledTime }) => {
        const part = { name: 'late', payload: 'part', trigger_time: scheduledTime.getTime() + 60_000 };
        await runParts('all', [part]).then(() => done.push('report'), String);
      },
    }));
    const { instance_id } = await lts.client.submit(job);
    await lts.advance('1s');
    await worker.drain();
    await startWorker();
    await lts.advance('1h');
    expect([await stateOf({ instance_id, node_group: 'g' }), effects]).toEqual(['SUCCEEDED', ['part', 'report']]);
  });
});

describe('a failure or sleep that is passed over', () => {
  const slips: Record<string, Runner> = {
    'a failure in a list': () => ['fine', { second: Outcome.failed('no stock') }],
    'a returned error': () => new Error('no'),
    'a sleep for a missing time': () => Outcome.sleep(undefined),
  };

  it.each(Object.entries(slips))('fails the run, and starts no shard: %s', async (_, slip) => {
    const { effects, submit, stateOf } = await scene((done) => ({
      work: slip,
      cut: { before: slip, run: () => done.push('shard') },
    }));
    expect(await stateOf(await submit(job))).toBe('FAILED');
    expect([await stateOf(await submit({ type: 'cut', sharding: { count: 2 } })), effects]).toEqual(['FAILED', []]);
  });
});

describe('a runner that sleeps', () => {
  it('reads what it has saved, and the time of the scheduler', async () => {
    const { lts, effects, submit, stateOf } = await scene((done) => ({
      work: async (context) => {
        const saved = (): Record<string, number> => (context.checkpoint ?? {}) as Record<string, number>;
        for (const name of ['charge', 'mail'].filter((each) => !saved()[each])) {
          done.push(name);
          await context.save({ ...saved(), [name]: 1 });
        }
        return context.attempt === 1 ? Outcome.sleep('3d') : context.now();
      },
    }));
    const run = await submit(job);
    await lts.advance('3d');
    expect([effects, await stateOf(run)]).toEqual([['charge', 'mail'], 'SUCCEEDED']);
    expect((await lts.client.get(run)).message).toBe(String(lts.now.getTime()));
  });

  it('by Postpone keeps its key until its parts have ended', async () => {
    const { lts, effects, submit } = await scene(() => ({
      work: async ({ addParts, scheduledTime }) => {
        await addParts([{ name: 'late', payload: 'part', trigger_time: scheduledTime.getTime() + 60_000 }]);
        throw new Postpone('1d');
      },
    }));
    await lts.client.limits.setGroup({ node_group: 'g', key_max_running: 1 });
    await submit({ ...job, limit_key: 'k' });
    await submit({ task_id: 'next', payload: 'next', limit_key: 'k' });
    await lts.advance('1h');
    expect(effects).toEqual(['part', 'next']);
  });
});

it('a typed step gets items and inputs with their type', async () => {
  const got: unknown[] = [];
  const open = jobType({ type: 'open', node_group: 'g' });
  const named = jobType({ type: 'named', node_group: 'g', payload: z.string() });
  const { submit } = await scene(() => ({
    ...open.runner((item) => got.push(item)),
    ...named.runner((text) => got.push(text)),
  }));
  const items = ['a.csv', '123', '', 123, { a: 1 }];
  const steps = [
    step('find', [], { job: { type: 'echo', payload: JSON.stringify(items) } }),
    step('load', 'find', { job: open.step(), for_each: { step: 'find', max_parallel: 1 } }),
    step('code', 'load', { job: { type: 'echo', payload: '42' } }),
    step('use', 'code', { job: named.step(), input: 'code' }),
  ];
  await submit({ workflow: { steps } });
  expect(got).toEqual([...items, '42']);
});

it('a broadcast with a new coordinator fails if a user cancels the shard of a connected worker', async () => {
  const { lts, worker, startWorker, submit, stateOf } = await scene(() => ({
    work: {
      before: ({ attempt }) => (attempt === 1 ? Outcome.sleep('1m') : pause(true)),
      run: () => undefined,
    },
  }));
  const pause = async (paused: boolean): Promise<void> => {
    await lts.client.limits.setGroup({ node_group: 'g', paused });
  };
  const run = await submit({ ...job, sharding: { broadcast: true, every_index: false } });
  await worker.drain();
  for (const name of ['w1', 'w2']) await startWorker('g', name);
  await lts.advance('1m');
  const { instances } = await lts.client.list({ parent: run.instance_id, states: ['READY'] });
  expect(instances).toHaveLength(2);
  await lts.client.cancel({ instance_id: instances[0]?.instance_id ?? '', node_group: 'g' });
  await pause(false);
  expect(await stateOf(run)).toBe('FAILED');
});

it('a Postpone inside a result is no success', async () => {
  const { submit, stateOf } = await scene(() => ({
    pay: () => Promise.allSettled([Promise.reject(new Postpone('1m'))]),
  }));
  expect(await stateOf(await submit({ type: 'pay' }))).toBe('FAILED');
});

it.each([
  ['reads', 'FAILED'],
  ['asks', 'SUCCEEDED'],
  ['forwards', 'SUCCEEDED'],
])('a step that %s a truncated input is %s', async (type, state) => {
  const { submit, stateOf } = await scene(() => ({
    list: () => 'customer '.repeat(100_000),
    notes: () => 'note '.repeat(100_000),
    reads: ({ inputs }) => inputs['list']?.length,
    asks: ({ inputs, truncatedInputs }) => truncatedInputs.map((name) => inputs[name]?.length),
    forwards: ({ inputs }) => JSON.stringify(inputs).length,
  }));
  const steps = [
    ...['list', 'notes'].map((name) => step(name, [], { job: { type: name } })),
    step('bill', ['list', 'notes'], { job: { type } }),
  ];
  expect(await stateOf(await submit({ workflow: { steps } }))).toBe(state);
});

it.each([
  ['a truncated error', new DoNotRetry('rejected '.repeat(9_000)), /\(error of 81000 bytes\)… \[truncated\]$/],
  ['a short text that ends like a truncated one', 'rejected… [truncated]', /^rejected… \[truncated\]$/],
])('a step gets %s in its inputs and as its input', async (_, ending, end) => {
  const { lts, submit, effects } = await scene((done) => ({
    list: () => ending,
    reads: ({ inputs, job: own, instanceId }) => done.push(instanceId, String(inputs['list']), own.text()),
  }));
  const reader = step('reader', [{ step: 'list', when: 'ALWAYS' }], { job: { type: 'reads' }, input: 'list' });
  await submit({ workflow: { steps: [step('list', [], { job: { type: 'list' } }), reader] } });
  const [id = '', ...texts] = effects;
  expect(texts.map((text) => text.slice(0, 8))).toEqual(['rejected', 'rejected']);
  expect([texts, await lts.logs(id)]).toEqual([[expect.stringMatching(end), expect.stringMatching(end)], []]);
});

it.each([
  ['success', { invoice: 7 }, 'SUCCEEDED', '{"invoice":7}'],
  ['success', 7, 'SUCCEEDED', '7'],
  ['failed', new Error('declined'), 'FAILED', 'Error: declined'],
  ['failed', undefined, 'FAILED', ''],
] as const)('Outcome.%s takes %o, which is no text', async (name, value, state, text) => {
  const { lts, submit } = await scene(() => ({ work: () => Outcome[name](value as never) }));
  const run = await lts.client.get(await submit(job));
  expect([run.state, run.attempt, run.message.split('\n')[0]]).toEqual([`INSTANCE_STATE_${state}`, 1, text]);
});
