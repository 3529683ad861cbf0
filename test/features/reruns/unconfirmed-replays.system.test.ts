/** A runner has read results that lack the later parts, and its attempt ends before it has shown that it replays. */
import { describe, expect, it } from 'vitest';
import type { RunnerContext } from '../../../services/task-tracker/index.js';
import { Payouts } from '../../harness/played/payouts.js';
import { minuteMs } from '../../harness/played/stage.js';
import { onlyFailed } from './billing.js';
import { failOnce, measured, namesIn, pay, started } from './phases.js';

const faults = ['error', 'kill', 'abort'] as const;
const month = { type: 'month', max_retry_times: 2, retry_policy: { delay: 1_000 } };
type Month = (context: RunnerContext, disturb: () => Promise<void>, paid: string[]) => Promise<unknown>;

/** Plays a run whose second attempt ends at `disturb`. */
async function play(fault: (typeof faults)[number], runner: Month, isHook = false): Promise<[Payouts, string]> {
  const bank: Payouts = await Payouts.start((work) => {
    const call = (context: RunnerContext): Promise<unknown> => {
      const disturb = async (): Promise<void> => {
        if (context.attempt !== 2) return;
        await work('fault');
        throw new Error('the database is down');
      };
      return runner(context, disturb, bank.paid);
    };
    return { usage: () => 'measured', month: isHook ? { run: () => 1, after: call } : call };
  });
  if (fault !== 'error') bank.slow.add('fault');
  const worker = await bank.startWorker();
  const hooked = { sharding: { count: 1 }, on_worker_loss: 'ON_WORKER_LOSS_FAIL' } as const;
  const id = await bank.run({ ...month, ...(isHook && hooked) });
  if (fault !== 'error') {
    await bank.stage[fault](worker);
    await bank.stage.restartTracker();
    await bank.startWorker();
    await bank.stage.advance(15 * minuteMs);
  }
  return [bank, id];
}

/** Returns a runner that skips its first wait, and at last all its work, by its own records. */
function skipping(records: Set<string>, whenDone?: (context: RunnerContext) => Promise<unknown>): Month {
  return async (context, disturb, paid) => {
    if (records.has('done')) return whenDone?.(context);
    await context.addParts([{ name: 'a', type: 'usage' }]);
    if (!records.has('charged')) await context.waitForParts().then(() => context.addParts([pay('charge')]));
    records.add('charged');
    const ended = await context.waitForParts();
    if (!records.has('repaired')) failOnce(context);
    if ((await namesIn(ended)).includes('charge')) paid.push('receipt');
    records.add('done');
    return disturb();
  };
}

describe.each(faults)('after the fault %s', (fault) => {
  it.each([1, 2])('a runner that has charged %i and adds only open charges confirms its replay', async (count) => {
    const [bank, id] = await play(fault, async (context, disturb, paid) => {
      const open = (await measured(context)).map((name) => `charge-${name}`).filter((name) => !paid.includes(name));
      await disturb();
      await context.addParts(open.slice(0, count).map(pay)).then(context.waitForParts);
      failOnce(context);
    });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', ['charge-a', 'charge-b', 'fault']]);
  });

  it('a runner that has skipped a wait does not succeed without its receipt', async () => {
    const records = new Set<string>();
    const [bank, id] = await play(fault, skipping(records));
    expect([await bank.stateOf(id), bank.paid]).toEqual(['FAILED', ['charge', 'fault']]);
    for (const how of [onlyFailed, {}]) expect(await bank.refusalOf(id, how)).toMatch(/UNKNOWN: .*incomplete results/);

    records.clear();
    records.add('repaired');
    const second = await bank.retry(id, { ...onlyFailed, force: true });
    expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['receipt']]);
  });

  it.each([1, 2])('a runner that replays goes on, if it was cut off at wait %i', async (wait) => {
    const [bank, id] = await play(fault, async (context, disturb) => {
      expect(context.checkpoint).toBeUndefined();
      const usage = await measured(context, ['a']);
      if (wait === 1) await disturb();
      await context.addParts([pay(`charge-${usage.length}`)]);
      const all = await namesIn(await context.waitForParts());
      await disturb();
      await context.addParts([pay(`mail-${all.length}`)]).then(context.waitForParts);
      failOnce(context);
    });
    expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['charge-1', 'mail-2', 'fault']]);
  });
});

it('the hook after of an at-most-once run does not succeed without its receipt', async () => {
  const [bank, id] = await play('error', skipping(new Set()), true);
  expect([await bank.stateOf(id), bank.paid]).toEqual(['FAILED', ['charge', 'fault']]);
});

it.each<[string, (context: RunnerContext) => Promise<unknown>]>([
  ['adds a total', ({ addParts }) => addParts([pay('total')])],
  ['saves', ({ save }) => save('done')],
  ['waits', ({ waitForParts }) => waitForParts().then(namesIn)],
])('a further attempt that %s does not confirm the replay', async (_name, whenDone) => {
  const [bank, id] = await play('error', skipping(new Set(), whenDone));
  expect([await bank.stateOf(id), bank.paid]).toEqual(['FAILED', ['charge', 'fault']]);
  expect(await bank.refusalOf(id, onlyFailed)).toContain('incomplete results');
});

it('a confirmed replay lets a further attempt return early', async () => {
  const [bank, id] = await play('error', async (context, disturb) => {
    if (context.attempt > 2) return;
    await context.addParts((await measured(context, ['a'])).map((name) => pay(`charge-${name}`)));
    await context.waitForParts().then(disturb);
    failOnce(context);
  });
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['charge-a', 'fault']]);
});

it('a list of parts confirms the replay, also if a new customer comes first', async () => {
  const bank = await started({
    month: async (context) => {
      const usage = await measured(context, context.attempt === 1 ? ['b'] : ['a', 'b']);
      await context.addParts(usage.map((name) => pay(`charge-${name}`))).then(context.waitForParts);
      failOnce(context);
    },
  });
  expect([await bank.stateOf(await bank.run(month)), bank.paid]).toEqual(['SUCCEEDED', ['charge-b', 'charge-a']]);
});
