import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { runOnce } from '../../../services/embedded/testing.ts';
import {
  DoNotRetry,
  durable,
  type DurableContext,
  Outcome,
  Postpone,
  type RunnerContext,
  StepFailed,
} from '../../../services/task-tracker/index.ts';
import { JobContext } from '../../../services/task-tracker/run/job-context.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Call, job, saga, task } from './saga.ts';

async function order({ waitFor, sleep }: DurableContext, call: Call): Promise<void> {
  await call('charge');
  try {
    if (!(await waitFor('packing', ['packed'], '30m'))) throw new DoNotRetry('not packed');
    await call('ship');
  } catch (error) {
    await call('refund');
    await sleep('cool down', '1d');
    throw error;
  }
  await call('review');
}

describe('the rules of durable steps', () => {
  it('no catch takes a wait for a failure', async () => {
    const { lts, effects, after } = await saga(order);
    expect(await after('1s')).toBe('WAITING waits at packing');
    await lts.client.signal(task, 'packed');
    expect([await after('1s'), effects]).toEqual(['SUCCEEDED', ['charge', 'ship', 'review']]);
  });

  it('a late signal does not change how a wait has ended', async () => {
    const { lts, effects, after } = await saga(order);
    await after('1h');
    await lts.client.signal(task, 'packed');
    expect([await after('30d'), effects]).toEqual(['FAILED not packed', ['charge', 'refund']]);
  });

  it('a final error is thrown again in the same form', async () => {
    const seen: unknown[] = [];
    const { effects, broken, keys, after } = await saga(async ({ sleep }, call) => {
      await call('card').catch((error: StepFailed) => {
        seen.push([error instanceof StepFailed, error.code, error.message]);
        return call('invoice');
      });
      await sleep('week', '7d');
    }, 'card');
    await after('1h');
    broken.clear();
    expect([await after('30d'), effects, keys.length]).toEqual(['SUCCEEDED', ['invoice'], 5]);
    expect(seen).toEqual([[true, 'E_DOWN', expect.stringContaining('TypeError: card is down')], seen[0]]);
  });

  it('a name that is used twice fails the run', async () => {
    const { after } = await saga(async (_, call) => {
      for (let i = 0; i < 3; i++) await call('mail').catch(() => undefined);
    });
    expect(await after('1s')).toMatch(/^FAILED two steps are named mail/);
  });

  it('a step beside a sleep runs once', async () => {
    const { effects, after } = await saga(({ step, sleep }, _, done) => [
      sleep('pause', '1m'),
      step('slow', () => setTimeout(30, done.push('slow'))),
    ]);
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED [null,1]', ['slow']]);
  });

  it('a result has passed JSON also the first time, and cannot be changed', async () => {
    const { effects, after } = await saga(async ({ step, sleep }, _, done) => {
      const result = await step('read', () => ({ at: new Date(0) }));
      expectTypeOf(result.at).toEqualTypeOf<Date>();
      done.push(result.at.toISOString());
      result.at.setTime(7);
      await sleep('pause', '1m');
    });
    await after('1h');
    expect(effects).toEqual(['1970-01-01T00:00:00.000Z', '1970-01-01T00:00:00.000Z']);
  });

  it('a race ends the same way in each attempt', async () => {
    const { effects, after } = await saga(async ({ sleep }, call) => {
      await call(await Promise.race([sleep('long', '2m').then(() => 'b'), sleep('short', '1m').then(() => 'a')]));
      await sleep('week', '7d');
    });
    expect([await after('30d'), effects]).toEqual(['SUCCEEDED', ['a']]);
  });

  it('a failed save reaches no catch', async () => {
    const effects: string[] = [];
    const runner = durable(({ step }) => step('a', () => effects.push('a')).catch(() => effects.push('refund')));
    const save = async (): Promise<void> => {
      if (effects.length > 0) await Promise.reject(new Error('store away'));
    };
    const spy = vi.spyOn(JobContext.prototype as { save: unknown }, 'save', 'get').mockReturnValue(save);
    onTestFinished(() => spy.mockRestore());
    expect([(await runOnce(runner, job)).outcome, effects]).toEqual(['EXCEPTION', ['a']]);
  });
});

it.each(['its own signal', 'that of the context'])(
  'a step that returns at the abort of %s runs again',
  async (which) => {
    const { effects, worker, startWorker, after } = await saga(async (context, call, done) => {
      await context.step('pages', async (own) => {
        if (done.push('page') === 1) await once((which === 'its own signal' ? own : context).signal, 'abort');
      });
      await call('report');
    });
    await eventually(() => effects.length > 0);
    await worker.drain();
    expect(effects).toEqual(['page']);
    await startWorker();
    expect([await after('1s'), effects]).toEqual(['SUCCEEDED', ['page', 'page', 'report']]);
  },
);

it('a postponed step uses no retry, and waits for its time', async () => {
  const { effects, after } = await saga(({ step }, _, done) =>
    step('call', () => (done.push('try') < 3 ? Promise.reject(new Postpone('45m')) : 'ok'), { retries: 0 }),
  );
  expect([await after('1h'), effects.length, await after('1h')]).toEqual(['WAITING waits at call', 2, 'SUCCEEDED ok']);
});

it.each<[string, (context: DurableContext, call: Call) => unknown]>([
  ['is called inside step', ({ step, sleep }) => step('outer', () => sleep('inner', '1m'))],
  ['returned before the end of step down', (_, call) => void call('down')],
  ['returned before the end of step down', (_, call) => ['down'].forEach((name) => void call(name).then(String))],
  ['step down failed', ({ sleep }, call) => (void call('down'), sleep('pause', '10m'))],
  ['no stock', ({ step }) => step('a', () => Outcome.failed('no stock'))],
  ['give a function', ({ step }) => step('a', Promise.resolve() as never)],
  ['give a list', ({ waitFor }) => waitFor('paid', '3d' as never)],
  ['the end of pause is undefined', ({ sleep }) => sleep('pause', undefined as never)],
  ['a part has no name', ({ step, addParts }) => step('add', () => addParts([{} as never]))],
  ['save is', (context) => (context as unknown as RunnerContext).save(1)],
  ['which first has taken', ({ waitFor }) => waitFor('first', ['ok']).then(() => waitFor('second', ['ok']))],
])('hurried code is no success: %s', async (text, body) => {
  const { lts, after } = await saga(body, 'down');
  if (text.includes('taken')) await lts.client.signal(task, 'ok');
  expect(await after('1h')).toMatch(new RegExp(`^FAILED .*${text}`));
});

describe('a retry with only_failed', () => {
  it('goes on at the failed step with the same key, and keeps a handled failure', async () => {
    const { effects, keys, after, retry } = await saga(
      (_, call) =>
        call('card')
          .catch(() => call('invoice'))
          .then(() => call('review')),
      'card',
      'review',
    );
    expect(await after('1h')).toMatch(/^FAILED step review/);
    await retry();
    expect([await after('1s'), effects, new Set(keys).size]).toEqual(['SUCCEEDED review', ['invoice', 'review'], 3]);
  });

  it('is refused after a compensation', async () => {
    const { lts, after, retry } = await saga(order, 'ship');
    await lts.client.signal(task, 'packed');
    await after('30d');
    await expect(retry()).rejects.toThrow('step refund has run after the failure of step ship');
  });

  it('completes a compensation that has failed, and ships nothing', async () => {
    const { lts, effects, after, retry } = await saga(order, 'ship', 'refund');
    await lts.client.signal(task, 'packed');
    await after('1h');
    await retry();
    expect([await after('30d'), effects]).toEqual([expect.stringMatching(/^FAILED step ship/), ['charge', 'refund']]);
  });

  it('keeps the steps of a run whose parts have numbers as names', async () => {
    const { effects, after, retry } = await saga(async ({ step, addParts }, call) => {
      await call('charge');
      await step('add', () => addParts(['1', '2'].map((name) => ({ name, payload: name }))));
    }, '2');
    await after('1h');
    await retry();
    expect([await after('1s'), effects]).toEqual(['SUCCEEDED', ['charge', '1', '2']]);
  });

  it('waits again after a timeout', async () => {
    const { after, retry } = await saga(
      async ({ waitFor }) => (await waitFor('ok', ['ok'], '1m')) ?? Outcome.failed('late'),
    );
    expect(await after('1h')).toBe('FAILED late');
    await retry();
    expect(await after('1s')).toBe('WAITING waits at ok');
  });
});

it('a job type gives its payload to a durable runner', async () => {
  const double = jobType({ type: 'double', node_group: 'g', payload: z.object({ n: z.number() }) });
  const runners = double.runner(durable(async ({ n }, { step }) => (await step('read', () => n)) * 2));
  expect(await runOnce(runners, double.job({ n: 21 }))).toMatchObject({ outcome: 'SUCCESS', message: '42' });
});
