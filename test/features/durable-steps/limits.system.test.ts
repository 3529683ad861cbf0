/** Durable runs whose journals have chunks, and their limits. */
import { expect, it } from 'vitest';
import { runOnce } from '../../../services/embedded/testing.ts';
import { durable, type DurableContext, type StepFailed } from '../../../services/task-tracker/index.ts';
import { job, saga, task } from './saga.ts';

/** A text whose JSON has exactly 1 MiB. */
const largest = 'x'.repeat(1024 * 1024 - 2);
const numbers = (length: number): number[] => Array.from({ length }, (_, n) => n);

it.each<[string, number, (context: DurableContext, n: number) => unknown]>([
  ['RESULT_TOO_LARGE', 1, ({ step }, n) => step(`s${n}`, () => largest + 'x'.repeat(n))],
  ['RUN_TOO_LARGE', 32, ({ step }, n) => step(`s${n}`, () => largest)],
  ['RUN_TOO_LARGE', 10_000, ({ step }, n) => step(`s${n}`, () => n)],
])('a catch gets %s after %i steps, and has room to compensate', async (code, count, work) => {
  const { effects, after } = await saga(async (context, _, done) => {
    let n = 0;
    try {
      for (; ; n++) await work(context, n);
    } catch (error) {
      await context.sleep('replay', '1m');
      await context.step('refund', () => done.push('refund') && largest);
      return `${(error as StepFailed).code} ${n}`;
    }
  });
  expect([await after('1h'), effects]).toEqual([`SUCCEEDED ${code} ${count}`, ['refund']]);
});

it('saves large results that end together, and gives them back after a sleep', async () => {
  const { effects, after } = await saga(async ({ step, sleep }, _, done) => {
    const all = await Promise.all(
      numbers(8).map((n) => step(`s${n}`, () => done.push('ran') && '€'.repeat(340_000) + n)),
    );
    await sleep('replay', '1m');
    return all.map((text) => String(text).slice(339_999)).join('');
  });
  expect([await after('1h'), effects.length]).toEqual(['SUCCEEDED €0€1€2€3€4€5€6€7', 8]);
});

it.each([10, 200])('a retry of a retry keeps %i steps of 1 KB, with and without parts', async (count) => {
  const { lts, effects, broken, after, retry } = await saga(async ({ step, runParts }, call, done) => {
    let size = 0;
    for (const n of numbers(count))
      size += String(await step(`s${n}`, () => done.push('ran') && 'x'.repeat(1_000))).length;
    await call('first');
    await runParts('parts', [{ name: 'part', payload: 'part' }]);
    await call('second');
    return size;
  }, 'first');
  await after('1h');
  const { run_state: state } = await lts.client.get(task);
  // Clients of 0.23.0 read the journals that it could have had.
  expect((JSON.parse(state?.checkpoint ?? '') as { entries: unknown[] }).entries).toHaveLength(count === 10 ? 11 : 0);
  const retried = retry();
  broken.add('second');
  expect(JSON.stringify(await retried)).toContain(`"count":${count}`);
  expect(await after('1h')).toMatch(/^FAILED step second/);
  await retry();
  expect([await after('1h'), effects.slice(count)]).toEqual([`SUCCEEDED ${count}000`, ['first', 'part', 'second']]);
});

it('a plan finds a compensation in the chunks', async () => {
  const { after, retry } = await saga(
    ({ step }, call) =>
      call('ship').catch(async (error: Error) => {
        await step('refund', () => largest);
        throw error;
      }),
    'ship',
  );
  await after('1h');
  await expect(retry()).rejects.toThrow('step refund has run after the failure of step ship');
});

it('runOnce returns a long journal whole, and takes it again', async () => {
  let calls = 0;
  const runner = durable(async ({ step, waitFor }) => {
    const text = await step('read', () => (calls++, largest));
    await waitFor('go', ['go']);
    return text.length;
  });
  const { checkpoint } = await runOnce(runner, job);
  const { message } = await runOnce(runner, job, { checkpoint, signals: { go: '' } });
  expect([message, calls]).toEqual([String(largest.length), 1]);
});
