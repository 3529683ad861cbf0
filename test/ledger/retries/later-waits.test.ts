/** A runner is called again after it had got beyond its first wait. That wait must give it the same results as before. */
import { describe, expect, it } from 'vitest';
import {
  DoNotRetry,
  type EndedParts,
  type NewPart,
  Outcome,
  type RunnerContext,
} from '../../../services/task-tracker/index.js';
import { Payouts, type RunnersOf } from '../payouts.js';
import { minuteMs } from '../stage.js';
import { failedRun, type Job, onlyFailed } from './billing.js';

const pay = (name: string): NewPart => ({ name, type: 'pay', payload: name });

async function namesIn({ results }: EndedParts): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of results()) names.push(name);
  return names.toSorted();
}

/** Adds a charge for each result, and fails if one of them does. */
async function charge({ addParts, waitForParts }: RunnerContext, usage: EndedParts): Promise<void> {
  await addParts((await namesIn(usage)).map((name) => pay(`charge-${name}`)));
  if ((await waitForParts()).failed > 0) throw new DoNotRetry('parts have failed');
}

async function bill(context: RunnerContext): Promise<void> {
  await context.addParts(['0', '1'].map((name) => ({ name: `u${name}`, type: 'usage' })));
  await charge(context, await context.waitForParts());
}

async function started(runners: ReturnType<RunnersOf>): Promise<Payouts> {
  const bank = await Payouts.start(() => ({ usage: () => 'measured', ...runners }));
  await bank.startWorker();
  return bank;
}

function failOnce({ attempt }: RunnerContext): void {
  if (attempt === 1) throw new Error('the database is down');
}

describe('the charges for the results of the first wait run once', () => {
  it.each<[Job, string[]]>([
    [{ type: 'month' }, ['charge-u0', 'charge-u1']],
    [{ type: 'saving' }, ['charge-u0', 'charge-u1']],
    [{ type: 'sharded', sharding: { count: 2 } }, ['charge-0', 'charge-1']],
    [{ type: 'billingAfter', sharding: { count: 1 } }, ['charge-0', 'charge-u0', 'charge-u1']],
  ])('in a second attempt of %j', async (job, paid) => {
    const bank = await started({
      month: (context) => bill(context).then(() => failOnce(context)),
      saving: async (context) => {
        await context.save('begun');
        await bill(context);
        failOnce(context);
      },
      sharded: { run: () => 1, after: (context, shards) => charge(context, shards).then(() => failOnce(context)) },
      billingAfter: { run: () => 1, after: (context) => bill(context).then(() => failOnce(context)) },
    });
    const id = await bank.run({ ...job, max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', paid]);
  });

  it('in a retry that has taken over all parts with a checkpoint', async () => {
    const [bank, id] = await failedRun({ type: 'month' }, ['charge-u1'], {
      usage: () => 'measured',
      month: (context) => context.save('begun').then(() => bill(context)),
    });
    const second = await bank.retry(id, onlyFailed);
    expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['charge-u1']]);
  });
});

it.each([true, false])('a failed part after the last wait fails a second attempt, added again: %s', async (adds) => {
  const bank = await started({
    month: async (context) => {
      await context.addParts([pay('a')]);
      await context.waitForParts();
      if (adds || context.attempt === 1) await context.addParts([pay('mail')]);
      failOnce(context);
    },
  });
  bank.broken.add('mail');
  expect(await bank.stateOf(await bank.run({ type: 'month', max_retry_times: 1 }))).toBe('FAILED');
});

it.each([
  [true, 'FAILED'],
  [false, 'SUCCEEDED'],
])('a runner that skips only its first wait, and reads the results: %s, ends %s', async (reads, state) => {
  const bank = await started({
    month: async (context) => {
      await context.addParts([pay('a')]);
      if (!context.checkpoint) {
        await context.waitForParts();
        await context.addParts([pay('b')]);
        await context.save('added');
      }
      const ended = await context.waitForParts();
      failOnce(context);
      return reads ? namesIn(ended) : 'done';
    },
  });
  const id = await bank.run({ type: 'month', max_retry_times: 1 });
  expect([await bank.stateOf(id), bank.paid]).toEqual([state, ['a', 'b']]);
});

describe('a runner that skips its first wait, and builds a third phase from the results of its second', () => {
  const receipts = (names: string[]): NewPart[] =>
    names.filter((name) => name === 'b').map((name) => ({ ...pay(`receipt-${name}`), type: 'mail' }));
  const report = (names: string[]): NewPart[] => [{ name: 'report', type: 'mail', payload: names.join() }];

  it.each([
    ['a report', report, true, false],
    ['a report, without a checkpoint', report, false, false],
    ['a report, and catches the error', report, true, true],
    ['nothing', receipts, true, false],
  ])('fails before any further work if it adds %s', async (_, thirdPhase, saves, catches) => {
    const mails: string[] = [];
    let isClosed = false;
    const bank = await started({
      mail: ({ job }) => mails.push(job.text()),
      month: async (context) => {
        await context.addParts([pay('a')]);
        if (context.attempt === 1) {
          await context.waitForParts();
          await context.addParts([pay('b')]);
          if (saves) await context.save('added');
        }
        const names = await namesIn(await context.waitForParts());
        failOnce(context);
        const adding = context.addParts(thirdPhase(names));
        await (catches ? adding.catch(() => 0) : adding);
        await context.waitForParts();
        isClosed = true;
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid, mails, isClosed]).toEqual(['FAILED', ['a', 'b'], [], false]);
  });
});

describe('a runner that replays its first wait, but adds only the open charges', () => {
  it.each([
    ['none, by its own records', 2, false],
    ['the rest, by its own records', 1, false],
    ['none, by its checkpoint', 2, true],
    ['the rest, by its checkpoint', 1, true],
  ])('charges once and warns if it adds %s', async (_, addedFirst, saves) => {
    const bank: Payouts = await started({
      month: async (context) => {
        await context.addParts(['0', '1'].map((name) => ({ name: `u${name}`, type: 'usage' })));
        const charges = (await namesIn(await context.waitForParts())).map((name) => pay(`charge-${name}`));
        const open = charges.slice(bank.paid.length, context.attempt === 1 ? addedFirst : undefined);
        if (!saves || open.length > 0) await context.addParts(open);
        if (saves) await context.save('added');
        await context.waitForParts();
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    const lines = await bank.stage.during(bank.stage.client.logs({ instance_id: id }));
    expect([await bank.stateOf(id), bank.paid.toSorted(), lines.map(({ text }) => text)]).toEqual([
      'SUCCEEDED',
      ['charge-u0', 'charge-u1'],
      [expect.stringContaining('skipped a wait')],
    ]);
  });
});

describe('a runner that goes on elsewhere gets all parts', () => {
  it.each([[[]], [['c']], [['a']]])('in a loop over the open work %j', async (stillOpen) => {
    let [open, seen] = [['a', 'b'], [] as string[]];
    const bank = await started({
      month: async (context) => {
        for (const name of open) await context.addParts([pay(name)]).then(context.waitForParts);
        open = stillOpen;
        failOnce(context);
        seen = await namesIn(await context.waitForParts());
      },
    });
    await bank.run({ type: 'month', max_retry_times: 1 });
    expect(seen).toEqual([...new Set(['a', 'b', ...stillOpen])]);
  });

  it('with a warning if it skips only the adding', async () => {
    let seen: string[] = [];
    const bank = await started({
      month: async (context) => {
        if (!context.checkpoint) await context.addParts([pay('a')]).then(() => context.save('added'));
        seen = await namesIn(await context.waitForParts());
        await context.addParts([pay('b')]).then(context.waitForParts);
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    const lines = await bank.stage.during(bank.stage.client.logs({ instance_id: id }));
    expect([seen, lines.map(({ text }) => text)]).toEqual([['a', 'b'], [expect.stringContaining('by name')]]);
  });

  it('if it waits before it adds a round and sleeps', async () => {
    let seen: string[] = [];
    const bank = await started({
      month: async ({ addParts, waitForParts }) => {
        seen = await namesIn(await waitForParts());
        return seen.length > 0 ? 'done' : addParts([pay('a')]).then(() => Outcome.sleep(minuteMs));
      },
    });
    await bank.run({ type: 'month' });
    await bank.stage.advance(5 * minuteMs);
    expect(seen).toEqual(['a']);
  });
});
