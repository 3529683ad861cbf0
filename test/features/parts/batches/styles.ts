/** The runners of `rows.ts`, as a module for `lts task-tracker`. */
import { once } from 'node:events';
import {
  DoNotRetry,
  durable,
  type NamedPart,
  Outcome,
  type Runner,
  type RunnerContext,
  type Runners,
} from '../../../../services/task-tracker/index.ts';
import { Records } from '../../../harness/programs/records.ts';
import type { rows } from './rows.ts';

type Item = { name: string; result: string };

const recordsOf = (task: string): Records => new Records(process.env['TEST_RECORDS'] ?? '', task);
const itemsOf = (...names: string[]): Item[] => names.map((name) => ({ name, result: name }));
const customers = itemsOf('ann', 'bob', 'cy');
const parts = (type: string, items: Item[]): NamedPart[] =>
  items.map(({ name, result }) => ({ name: `${type}-${name}`, type, payload: result }));
const charges = (items: Item[]): NamedPart[] => parts('charge', items);
const numbered = (items: Item[]): NamedPart[] => charges(items.map((item, at) => ({ ...item, name: String(at) })));
const meters = parts('meter', customers);
const unpaid = ({ rootTaskId }: Context, items: Item[]): Item[] =>
  items.filter(({ name }) => !recordsOf(rootTaskId).has(`charge-${name}`));

type Context = Pick<RunnerContext, 'runParts' | 'rootTaskId'>;

async function run({ runParts, rootTaskId }: Context, name: string, given: Iterable<NamedPart>): Promise<Item[]> {
  recordsOf(rootTaskId).set('waiting');
  const { failed, results } = await runParts(name, given);
  if (failed > 0) throw new DoNotRetry('a part has failed');
  const items: Item[] = [];
  for await (const item of results()) items.push(item);
  return items;
}

const measure = (context: Context): Promise<Item[]> => run(context, 'meter', meters);
const charge = (context: Context, items: Item[]): Promise<Item[]> => run(context, 'charge', charges(items));
const total = ({ rootTaskId }: Context, items: Item[]): void => recordsOf(rootTaskId).add(`total ${items.length}`);

function* takeRows({ rootTaskId }: Context): Iterable<NamedPart> {
  if (!recordsOf(rootTaskId).has('taken')) yield* charges(customers);
  recordsOf(rootTaskId).set('taken');
}

const styles: Record<keyof typeof rows, Runner> = {
  replaysAll: async (context) => charge(context, await measure(context)),
  givesOpen: async (context) => total(context, await charge(context, unpaid(context, await measure(context)))),
  marksAsTaken: async (context) => total(context, await run(context, 'charge', takeRows(context))),
  skipsPhase: async (context) => {
    await measure(context);
    if (!recordsOf(context.rootTaskId).has('taken')) await run(context, 'charge', takeRows(context));
    await run(context, 'receipt', parts('receipt', await charge(context, [])));
  },
  savesAndSums: async (context) => {
    const items = await measure(context);
    await context.save('measured');
    await run(context, 'charge', numbered(items));
    total(context, items);
  },
  savesCursor: async (context) => {
    const all = charges(await measure(context));
    for (let at = Number(context.checkpoint ?? 0); at < all.length; at++) {
      await run(context, `page ${at}`, all.slice(at, at + 1));
      await context.save(at + 1);
    }
  },
  sleeps: async (context) => {
    const items = await charge(context, await measure(context));
    if (context.checkpoint) return run(context, 'receipt', parts('receipt', items));
    await context.save('charged');
    return Outcome.sleep(1);
  },
  branches: async (context) => {
    const branches = meters.map(async (part) =>
      run(context, `charge ${part.name}`, charges(await run(context, part.name, [part]))),
    );
    await Promise.allSettled(branches);
    total(context, (await Promise.all(branches)).flat());
  },
  partsOfParts: async (context) => {
    await measure(context);
    total(context, (await run(context, 'charge', [{ name: 'north', type: 'region' }])).slice(1));
  },
  durable: durable(async (context) => {
    const items = await measure(context);
    await context.sleep('pause', 1);
    await charge(context, items);
    await context.step('total', () => total(context, items));
  }),
  stampsPayloads: (context) =>
    charge(
      context,
      customers.map(({ name }) => ({ name, result: `${name} ${context.now()}` })),
    ),
  // The fault comes with the new code.
  movesToBatches: async (context) => {
    if (recordsOf('bank').has('open')) return styles.savesAndSums(context);
    const items = await measure(context);
    await context.addParts(numbered(items));
    return run(context, 'charge', numbered(items));
  },
};

/** Returns a transaction id after the customer, so that a charge of a charge has new content. */
const book: Runner = async ({ job, rootTaskId, signal }) => {
  const [records, bank, [customer]] = [recordsOf(rootTaskId), recordsOf('bank'), job.text().split(' ')];
  if (customer === 'bob' && !bank.has('open')) {
    if (bank.has('declines')) throw new DoNotRetry('declined');
    records.set('charging');
    await once(signal, 'abort');
    signal.throwIfAborted();
  }
  records.add(`${job.type} ${customer}`);
  records.set(job.taskId);
  return `${customer} 4711`;
};

export const runners: Runners = {
  ...styles,
  meter: ({ job }) => job.text(),
  charge: book,
  receipt: book,
  region: ({ addParts }) => addParts(charges(customers)),
};
