/**
 * A runner adds other customers in each retry, in another order, and old parts are retried by their ids in between. Nobody
 * may be charged twice, and a run may only succeed if everybody who was charged is booked. The same holds for the code
 * after the parts, which closes the month once.
 */
import { expect, it } from 'vitest';
import { DoNotRetry, type EndedParts, type NewPart } from '../../../services/task-tracker/index.ts';
import { forceAdvice } from '../../../shared/errors/force-advice.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import type { Payouts } from '../../harness/played/payouts.ts';
import { withdrawn } from '../../harness/played/nightly-payouts.ts';
import { failedRun, onlyFailed, retryEvenIfCompleted } from './billing.ts';

const customers = ['a', 'b', 'c', 'd', 'e'];
const payments = customers.flatMap((name) => [`charge ${name}`, `book ${name}`]);
const rounds = 5;
const types = ['listed', 'headed', 'regions', 'sharded'];

async function failedParts({ stage }: Payouts, parent: string): Promise<string[]> {
  const { instances } = await stage.during(stage.client.list({ parent, states: ['FAILED'] }));
  return instances.flatMap(({ instance_id: id, job }) => (job?.type === 'customer' ? id : []));
}

function unlessRefused(error: unknown): void {
  if (!String(error).endsWith(forceAdvice)) throw error;
}

it.each(Array.from({ length: sized(20, 400) }, (_, seed) => seed))('the parts of seed %i pay once', async (seed) => {
  const random = new Random(seed);
  const some = <T>(list: readonly T[], share: number): T[] => list.filter(() => random.next() < share);
  const type = types[seed % types.length] ?? '';
  let list = ['a', ...some(customers.slice(1), 0.5)];
  const parts = (): NewPart[] => list.map((name) => ({ name, type: 'customer', payload: name }));
  const headed = (): NewPart[] => [{ name: 'head', type: 'list' }, ...parts()];
  let closes = 0;
  const close = ({ failed }: EndedParts): void => {
    if (failed > 0) throw new DoNotRetry('parts have failed');
    closes++;
  };
  const job = { type, ...(type === 'sharded' && { sharding: { count: 1 } }) };
  const [bank, first] = await failedRun(job, ['book a', ...some(payments, 0.4)], {
    listed: ({ addParts }) => addParts(parts()),
    headed: ({ addParts }) => addParts(headed()),
    sharded: { run: ({ addParts }) => addParts(headed()), after: (_context, ended) => close(ended) },
    regions: ({ addParts }) => addParts([{ name: 'north', type: 'headed' }]),
  });
  const open = (): string[] => customers.filter((name) => !bank.paid.includes(`book ${name}`));
  const [history, failed] = [[`${list.join()}: ${bank.paid.join()}`], [] as string[]];
  let id = first;
  const retry = async (): Promise<string> => (await retryEvenIfCompleted(bank, id)).id;
  for (let round = 1; round <= rounds && (await bank.stateOf(id)) !== 'SUCCEEDED'; round++) {
    failed.push(...(await failedParts(bank, id)));
    for (const name of round < rounds ? some(payments, 0.5) : []) bank.broken.add(name);
    for (const part of some(failed, 0.2)) await bank.retry(part, onlyFailed).catch(unlessRefused);
    history.push(`by id: ${bank.paid.join()}`);
    if (random.next() < 0.2) id = await withdrawn(bank, retry);
    list = round < rounds ? some(random.next() < 0.3 ? customers : open(), 0.6) : open();
    if (random.next() < 0.5) list.reverse();
    id = await retry();
    history.push(`${list.join()}: ${bank.paid.join()}`);
    bank.repair();
  }
  const state = await bank.stateOf(id);
  const unbooked = open().filter((name) => bank.paid.includes(`charge ${name}`));
  const repeated = bank.paid.filter((name, at) => bank.paid.indexOf(name) < at);
  const isClosedOnce = closes === Number(type === 'sharded');
  const isRight = state === 'SUCCEEDED' && unbooked.length + repeated.length === 0 && isClosedOnce;
  expect(isRight ? {} : { state, unbooked, repeated, closes, history }).toEqual({});
});
