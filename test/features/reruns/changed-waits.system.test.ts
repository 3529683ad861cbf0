/** A stored wait for parts is known by its position. It must not pass for a wait that follows other parts. */
import { describe, expect, it } from 'vitest';
import { DoNotRetry, durable, type DurableContext } from '../../../services/task-tracker/index.js';
import type { Payouts } from '../../harness/played/payouts.js';
import { minuteMs } from '../../harness/played/stage.js';
import { onlyFailed } from './billing.js';
import { namesIn, pay, started } from './phases.js';

/** The names of the parts before each of the first waits. */
type Plan = string[][];

/** Starts a run that measures, charges what it has measured, and sleeps. Later attempts follow the plan as it is then. */
async function asleep(plan: Plan, inSteps: boolean): Promise<{ bank: Payouts; id: string }> {
  const measure = async ({ addParts, step, waitForParts }: DurableContext, names: string[]): Promise<string[]> => {
    for (const name of names) {
      const add = (): Promise<number> => addParts([{ name, type: 'usage' }]);
      await (inSteps ? step(name, add) : add());
    }
    return namesIn(await waitForParts());
  };
  const month = durable(async (context) => {
    let usage: string[] = [];
    for (const names of plan) usage = await measure(context, names);
    await context.addParts(usage.filter((name) => name !== 'check').map((name) => pay(`charge-${name}`)));
    const charges = (await namesIn(await context.waitForParts())).filter((name) => name.startsWith('charge'));
    await context.sleep('approval', '5m');
    await context.sleep('next attempt', '1s');
    await context.addParts(charges.map((name) => pay(name.replace('charge', 'receipt'))));
    if ((await context.waitForParts()).failed > 0) throw new DoNotRetry('parts have failed');
  });
  const bank = await started({ month });
  return { bank, id: await bank.run({ type: 'month' }) };
}

async function endOf(bank: Payouts, id: string): Promise<string[]> {
  for (let minute = 0; minute < 10; minute++) await bank.stage.advance(minuteMs);
  return [await bank.stateOf(id), ...bank.paid.toSorted()];
}

const billed = ['SUCCEEDED', 'charge-a', 'charge-b', 'receipt-a', 'receipt-b'];

describe.each([false, true])('parts are added in steps: %s', (inSteps) => {
  it.each<[string, Plan, Plan]>([
    ['adds a customer', [['a']], [['a', 'b']]],
    ['leaves out a measured customer', [['a', 'b']], [['a']]],
    ['removes a wait', [['a'], ['b']], [['a', 'b']]],
  ])('a run bills all if its replay %s', async (_change, before, after) => {
    const plan = [...before];
    const { bank, id } = await asleep(plan, inSteps);
    plan.splice(0, Infinity, ...after);
    expect(await endOf(bank, id)).toEqual(billed);
  });

  it.each<[string, Plan, Plan]>([
    ['removes a phase', [['check'], ['a', 'b']], [['a', 'b']]],
    ['inserts a phase', [['a', 'b']], [['check'], ['a', 'b']]],
    ['swaps two phases', [['a'], ['b']], [['b'], ['a']]],
    ['splits a phase', [['a', 'b']], [['a'], ['b']]],
  ])('a run fails if its replay %s, and its former code finishes it', async (_change, before, after) => {
    const plan = [...before];
    const { bank, id } = await asleep(plan, inSteps);
    plan.splice(0, Infinity, ...after);
    expect(await endOf(bank, id)).toEqual(['FAILED', 'charge-a', 'charge-b']);
    plan.splice(0, Infinity, ...before);
    expect(await endOf(bank, (await bank.retry(id, onlyFailed)).id)).toEqual(billed);
  });
});

it('a retry bills a customer that the stored waits lack', async () => {
  const customers = ['a'];
  const { bank, id } = await asleep([customers], false);
  bank.broken.add('receipt-a');
  expect(await endOf(bank, id)).toEqual(['FAILED', 'charge-a']);
  bank.repair();
  customers.push('b');
  expect(await endOf(bank, (await bank.retry(id, onlyFailed)).id)).toEqual(billed);
});
