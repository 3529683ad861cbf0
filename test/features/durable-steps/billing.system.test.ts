import { describe, expect, it } from 'vitest';
import { durable, type DurableContext, type RunnerContext } from '../../../services/task-tracker/index.ts';
import { isId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Call, job, saga, task } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

it.each(['before the run', 'during a step'])('no charge follows a withdrawal %s', async (when) => {
  const { lts, effects, submit } = await scene((done) => ({
    saga: durable(({ step, waitFor }): Promise<unknown> => {
      const withdrawal = new AbortController();
      const options = { signal: withdrawal.signal };
      const bill = async (): Promise<void> => {
        if (when === 'during a step') await step('pdf', () => lts.client.signal(task, 'withdrawn'), options);
        await step('charge', () => done.push('charge'), options);
      };
      return Promise.race([bill(), waitFor('customer', ['withdrawn']).then(() => (withdrawal.abort(), 'withdrawn'))]);
    }),
  }));
  const run = await submit({ ...job, delay: '1m' });
  if (when === 'before the run') await lts.client.signal(task, 'withdrawn');
  await lts.advance('1h');
  expect([(await lts.client.get(run)).message, effects]).toEqual(['withdrawn', []]);
});

it.each([
  ['inTurn', ['a']],
  ['together', []],
])('a second durable call gets no receipt of the first: %s', async (type, charged) => {
  const { effects, submit, stateOf } = await scene((done) => {
    const bill = durable((name: string, { step }: DurableContext) => step('charge', () => done.push(name)));
    return {
      inTurn: async (context: RunnerContext) => [await bill('a', context), await bill('b', context)],
      together: (context) => Promise.all([bill('a', context), bill('b', context)]),
    };
  });
  expect([await stateOf(await submit({ type })), effects]).toEqual(['FAILED', charged]);
});

it.each<[string, string, (context: DurableContext, call: Call) => unknown]>([
  [
    'in a forgotten function',
    'FAILED',
    ({ waitFor }, call) => void (async () => (await waitFor('ok', ['ok'])) && call('a'))(),
  ],
  ['in a forgotten chain', 'FAILED', ({ sleep }, call) => void sleep('ok', '1d').then(() => call('a'))],
  ['without await', 'FAILED', ({ waitFor }, call) => (void waitFor('ok', ['ok']), call('a'))],
  [
    'that has lost to a step',
    'SUCCEEDED',
    ({ sleep }, call) => Promise.race([(async () => sleep('ok', '1d'))(), call('a')]),
  ],
  [
    'that has lost to no work',
    'SUCCEEDED',
    ({ sleep }) => Promise.race([sleep('ok', '1d').then(String), Promise.all([])]),
  ],
])('a return with an open wait %s is %s', async (_name, state, body) => {
  const { after } = await saga(body);
  expect(await after('1s')).toMatch(state === 'FAILED' ? /^FAILED .*before the end of ok/ : /^SUCCEEDED/);
});

it('a runner that awaits a step which it has given up fails', async () => {
  const { lts } = await saga(({ step }) => step('charge', String, { signal: AbortSignal.abort() }));
  await eventually(async () => {
    await lts.advance('1m', { whileRunning: true });
    return (await lts.client.get(task)).ended_at > 0;
  });
  expect((await lts.client.get(task)).message).toContain('step charge, which its signal has given up');
});

it('the key of any step fits a header', async () => {
  const { keys, after } = await saga((_, call) => ['Łukasz', 'Łucja'].map(call));
  await after('1s');
  expect(new Set(keys.filter(isId)).size).toBe(2);
});

describe('a forced retry', () => {
  it('goes on at a failure that an alert has followed, and so does the next retry', async () => {
    const { effects, broken, after, retry } = await saga(async ({ sleep }, call) => {
      await call('charge');
      await call('mail').catch((error: Error) => call('alert').then(() => Promise.reject(error)));
      await sleep('pause', '1m');
      await call('archive');
    }, 'mail');
    await after('1h');
    await expect(retry()).rejects.toThrow('--force');
    await retry({ force: true });
    broken.add('archive');
    await after('1h');
    await retry();
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['charge', 'alert', 'mail', 'archive']]);
  });

  it('tries a failure that the run has gone on from only if it is named', async () => {
    const { effects, after, retry } = await saga(async (_, call) => {
      const isCharged = await call('charge a').catch(() => false);
      await call('charge b');
      if (!isCharged) throw new Error('some have failed');
    }, 'charge a');
    await after('1h');
    await retry({ force: true });
    expect([await after('1h'), effects]).toEqual([expect.stringContaining('some have failed'), ['charge b']]);
    await expect(retry({ from_steps: ['charge b'], force: true })).rejects.toThrow('no such failed step');
    await expect(retry({ from_steps: ['charge a'] })).rejects.toThrow('--force');
    await retry({ from_steps: ['charge a'], force: true });
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['charge b', 'charge a']]);
  });

  it('is needed to repeat a step whose result could not be saved', async () => {
    const { effects, after, retry } = await saga(({ step }, _, done) =>
      step('mail', () => done.push('mail') === 1 && 'x'.repeat(1_100_000)),
    );
    await after('1h');
    await expect(retry()).rejects.toThrow(/step mail has run.*--force/);
    await retry({ force: true });
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED false', ['mail', 'mail']]);
  });
});
