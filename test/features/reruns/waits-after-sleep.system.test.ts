/** A wait reports all parts from before the last sleep, as in 0.22.0: runners that sleep rely on that in every run. */
import { expect, it } from 'vitest';
import { type EndedParts, Outcome, type RunnerContext } from '../../../services/task-tracker/index.js';
import { measured, namesIn, pay, started } from './phases.js';

const isCustomer = (name: string): boolean => name.length === 1;

async function endOf(month: (context: RunnerContext) => Promise<unknown>): Promise<string[]> {
  const bank = await started({ month });
  const id = await bank.run({ type: 'month', max_retry_times: 1, retry_policy: { delay: 1_000 } });
  return [await bank.stateOf(id), ...bank.paid.toSorted()];
}

it.each([
  [false, false],
  [true, false],
  [true, true],
])('a runner asks, sleeps and charges (fails once: %s, asks again: %s)', async (fails, asksAgain) => {
  const end = await endOf(async (context) => {
    const usage = (await measured(context)).filter((name) => name !== 'request');
    if (context.attempt === 1 || asksAgain) await context.addParts([pay('request')]);
    if (context.attempt === 1) return Outcome.sleep(1_000);
    await context.addParts(usage.map((name) => pay(`charge-${name}`))).then(context.waitForParts);
    if (fails && context.attempt === 2) throw new Error('the database is down');
    return 'done';
  });
  expect(end).toEqual(['SUCCEEDED', 'charge-a', 'charge-b', 'request']);
});

it('a runner reads the results of the parts that it has added before its sleep', async () => {
  const end = await endOf(async (context) => {
    const charges = (await measured(context)).filter((name) => !isCustomer(name));
    if (context.attempt === 1) return context.addParts([pay('charge')]).then(() => Outcome.sleep(1_000));
    return context.addParts(charges.map((name) => pay(`receipt-${name}`)));
  });
  expect(end).toEqual(['SUCCEEDED', 'charge', 'receipt-charge']);
});

it.each([true, false])('a runner with a checkpoint adds a part in each round (all again: %s)', async (addsAll) => {
  const files = ['f1', 'f11', 'f111'];
  const end = await endOf(async (context) => {
    const round = Number(context.checkpoint ?? 0);
    await measured(context, ['f']);
    await context.addParts(files.slice(addsAll ? 0 : round, round + 1).map(pay));
    await context.save(round + 1);
    return round < 2 ? Outcome.sleep(1_000) : 'done';
  });
  expect(end).toEqual(['SUCCEEDED', ...files]);
});

it('a runner adds all instalments that are due in each round', async () => {
  const end = await endOf(async (context) => {
    const customers = (await measured(context)).filter(isCustomer);
    const rounds = [1, 2].slice(0, context.attempt);
    await context.addParts(rounds.flatMap((n) => customers.map((name) => ({ ...pay(name), name: `${name}-${n}` }))));
    return context.attempt < 2 ? Outcome.sleep(1_000) : 'done';
  });
  expect(end).toEqual(['SUCCEEDED', 'a', 'a', 'b', 'b']);
});

it('a runner names each reminder after the one before', async () => {
  const end = await endOf(async (context) => {
    await context.addParts([pay(`${(await measured(context, ['a'])).at(-1)}-again`)]);
    return context.attempt < 2 ? Outcome.sleep(1_000) : 'done';
  });
  expect(end).toEqual(['SUCCEEDED', 'a-again', 'a-again-again']);
});

it.each<[string, (name: string) => string]>([
  ['a prefix', (name) => `x-${name}`],
  ['a suffix', (name) => `${name}.x`],
  ['both', (name) => `x-${name}-2026`],
])('a runner that names each charge with %s does not charge its charges', async (_form, nameOf) => {
  const end = await endOf(async (context) => {
    await context.addParts((await measured(context, ['a'])).map(nameOf).map(pay));
    return context.attempt === 1 ? Outcome.sleep(1_000) : 'done';
  });
  expect(end).toEqual(['FAILED', nameOf('a')]);
});

it('the hook after gets only its shards', async () => {
  const after = async ({ addParts, attempt }: RunnerContext, shards: EndedParts): Promise<unknown> => {
    await addParts([pay(`total-${(await namesIn(shards)).length}`)]);
    return attempt === 1 ? Outcome.sleep(1_000) : 'done';
  };
  const bank = await started({ month: { run: () => 1, after } });
  const id = await bank.run({ type: 'month', sharding: { count: 2 } });
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['total-2']]);
});
