/** The runners of `table.ts`, as a module for `lts task-tracker`. */
import { once } from 'node:events';
import {
  DoNotRetry,
  type EndedParts,
  type NamedPart,
  type PartInput,
  Outcome,
  type Runner,
  type RunnerContext,
  type Runners,
} from '../../../../services/task-tracker/index.js';
import { Records } from '../../../harness/programs/records.js';
import type { table } from './table.js';

export type Item = { name: string; result: string };

export const recordsOf = (task: string): Records => new Records(process.env['TEST_RECORDS'] ?? '', task);
const itemsOf = (...names: string[]): Item[] => names.map((name) => ({ name, result: name }));
export const customers = itemsOf('ann', 'bob', 'cy');
export const parts = (type: string, items: Item[]): NamedPart[] =>
  items.map(({ name, result }) => ({ name: `${type}-${name}`, type, payload: result }));
export const charges = (items: Item[]): NamedPart[] => parts('charge', items);
export const numbered = (items: Item[]): NamedPart[] =>
  charges(items.map((item, at) => ({ ...item, name: String(at) })));
const unnamed = (named: PartInput[]): PartInput[] => named.map(({ name: _name, ...part }) => part);
const only = (type: string, items: Item[]): Item[] => items.filter(({ name }) => name.startsWith(type));
export const meters = parts('meter', customers);

/** The building blocks of the styles. */
export class Billing {
  readonly context: RunnerContext;
  readonly records: Records;
  #hasSecondCharge = false;

  constructor(context: RunnerContext) {
    [this.context, this.records] = [context, recordsOf(context.rootTaskId)];
  }

  async add(added: PartInput[], flag?: string): Promise<void> {
    await this.context.addParts(added);
    this.#hasSecondCharge ||= added.some(({ type, payload }) => type === 'charge' && payload === 'bob');
    if (flag) this.records.set(flag);
  }

  async wait(added?: PartInput[], flag?: string): Promise<EndedParts> {
    if (added) await this.add(added, flag);
    if (this.#hasSecondCharge) this.records.set('waiting');
    const ended = await this.context.waitForParts();
    if (ended.failed > 0) throw new DoNotRetry('a part has failed');
    return ended;
  }

  async read(added?: PartInput[], flag?: string): Promise<Item[]> {
    const items: Item[] = [];
    for await (const item of (await this.wait(added, flag)).results()) items.push(item);
    return items;
  }

  async readAndSave(): Promise<Item[]> {
    const items = await this.read(meters);
    await this.context.save('measured');
    return items;
  }

  async chargeUnlessFlagged(): Promise<Item[]> {
    const items = await this.read(meters);
    return only('charge', this.records.has('added') ? items : await this.read(charges(items), 'added'));
  }

  async page(all: PartInput[]): Promise<void> {
    for (let at = Number(this.context.checkpoint ?? 0); at < all.length; at++) {
      await this.wait(all.slice(at, at + 1));
      await this.context.save(at + 1);
    }
  }

  unpaid(items: Item[]): Item[] {
    return items.filter(({ name }) => !this.records.has(`charge-${name}`));
  }

  total(items: Item[]): void {
    this.records.add(`total ${items.length}`);
  }
}

const styles: Record<keyof typeof table, (run: Billing) => Promise<unknown>> = {
  returnsParts: (run) => run.add(charges(customers)),
  onePhase: async (run) => run.total(await run.read(unnamed(charges(customers)))),
  selectsByName: async (run) =>
    run.total(only('charge', await run.read(charges(only('meter', await run.read(meters)))))),
  savesStages: async (run) => {
    const { checkpoint, save } = run.context;
    if (!checkpoint) await run.add(meters).then(() => save('measuring'));
    if (checkpoint !== 'charging') await run.add(charges(only('meter', await run.read()))).then(() => save('charging'));
    run.total(only('charge', await run.read()));
  },
  sleeps: async (run) => {
    const items = await run.read(meters);
    if (run.context.checkpoint) return run.add(parts('receipt', only('charge', items)));
    await run.wait(charges(only('meter', items)));
    await run.context.save('charged');
    return Outcome.sleep(1);
  },
  replaysAll: async (run) => run.wait(charges(await run.read(meters))),
  replaysUnnamed: async (run) => run.wait(unnamed(charges(await run.read(unnamed(meters))))),
  addsOpen: async (run) => run.wait(charges(run.unpaid(only('meter', await run.read(meters))))),
  addsOpenInPages: async (run) => {
    for (const part of charges(run.unpaid(only('meter', await run.read(meters))))) await run.wait([part]);
  },
  addsOpenUnselected: async (run) => run.wait(charges(run.unpaid(await run.read(meters)))),
  savesPages: async (run) => run.page(charges([...only('meter', await run.read(meters)), ...itemsOf('dee', 'ed')])),
  marksAsTaken: async (run) =>
    run.total(await (run.records.has('taken') ? run.read() : run.read(charges(customers), 'taken'))),
  sumsAfterOpen: async (run) => {
    for (const part of charges(run.unpaid(customers))) await run.wait([part]);
    run.total(await run.read());
  },
  skipsAdd: async (run) => {
    const items = await run.read(meters);
    if (!run.records.has('added')) await run.add(charges(items), 'added');
    run.total(only('charge', await run.read()));
  },
  skipsWait: async (run) => run.total(await run.chargeUnlessFlagged()),
  skipsWaitOfThree: async (run) => run.wait(parts('receipt', await run.chargeUnlessFlagged())),
  savesUnselected: async (run) => run.wait(charges(await run.readAndSave())),
  savesCursor: async (run) => run.page(charges(await run.read(meters))),
  savesNumbered: async (run) => run.wait(numbered(await run.readAndSave())),
  savesNumberedCursor: async (run) => run.page(numbered(await run.read(meters))),
  savesAndSums: async (run) => {
    const items = await run.readAndSave();
    await run.wait(charges(customers));
    run.total(items);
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

export const workRunners: Record<string, Runner> = { meter: ({ job }) => job.text(), charge: book, receipt: book };

export const runners: Runners = {
  ...Object.fromEntries(
    Object.entries(styles).map(([type, style]): [string, Runner] => [type, (context) => style(new Billing(context))]),
  ),
  ...workRunners,
};
