/** A durable step that is tried again finds its own later parts, whatever the other steps of its run do. */
import { expect, it } from 'vitest';
import { DoNotRetry, durable, type DurableContext } from '../../../services/task-tracker/index.js';
import { minuteMs } from '../../harness/played/stage.js';
import { onlyFailed } from './billing.js';
import { namesIn, pay, started } from './phases.js';

const again = { retries: 3, delay: 1_000 };
const forced = { ...onlyFailed, force: true };

async function namesOf({ waitForParts }: DurableContext, region: string): Promise<string[]> {
  return (await namesIn(await waitForParts())).filter((name) => name.startsWith(region));
}

async function measure(context: DurableContext, region: string): Promise<string[]> {
  await context.addParts([{ name: region, type: 'usage' }]);
  return namesOf(context, region);
}

async function charge(context: DurableContext, usage: string[]): Promise<void> {
  await context.addParts(usage.map((name) => pay(`${name}-charge`)));
  if ((await context.waitForParts()).failed > 0) throw new Error('parts have failed');
}

/** Returns a function that throws in these of its calls, counted from 1. */
function outage(...calls: number[]): () => void {
  let count = 0;
  return () => {
    if (calls.includes(++count)) throw new Error('the database is down');
  };
}

/** Returns a step that fails after its charges, and then skips them. It returns the number of its parts. */
function skippingStep(region: string): (context: DurableContext) => Promise<number> {
  let isCharged = false;
  return async (context) => {
    const names = await measure(context, region);
    if (isCharged) return names.length;
    await charge(context, names);
    isCharged = true;
    throw new Error('the database is down');
  };
}

it.each([
  ['another try', 3, []],
  ['another try of both', 3, [1]],
  ['a retry of the run', 0, []],
])('concurrent steps charge once in %s', async (_form, retries, failuresOfUs) => {
  const books = Object.entries({ eu: outage(1), us: outage(...failuresOfUs) });
  const month = durable((context) =>
    Promise.all(
      books.map(([region, book]) => {
        const work = async (): Promise<void> => charge(context, await measure(context, region)).then(book);
        return context.step(region, work, { ...again, retries });
      }),
    ),
  );
  const bank = await started({ month });
  let id = await bank.run({ type: 'month' });
  if (retries === 0) ({ id } = await bank.retry(id, onlyFailed));
  expect([await bank.stateOf(id), ...bank.paid.toSorted()]).toEqual(['SUCCEEDED', 'eu-charge', 'us-charge']);
});

it('the parts of its later parts belong to a step too', async () => {
  const book = outage(1);
  const month = durable((context) => {
    const work = async (): Promise<void> => {
      const usage = await measure(context, 'eu');
      await context.addParts(usage.map((name) => ({ name: `${name}-batch`, type: 'batch', payload: name })));
      await context.waitForParts().then(book);
    };
    const other = async (): Promise<void> => charge(context, await measure(context, 'us'));
    return Promise.all([context.step('eu', work, again), context.step('us', other)]);
  });
  const bank = await started({ month, batch: ({ addParts, job }) => addParts([pay(`${job.text()}-charge`)]) });
  const id = await bank.run({ type: 'month' });
  // The clock of the stage jumps over the short pauses of a wait.
  await bank.stage.advance(minuteMs);
  expect([await bank.stateOf(id), ...bank.paid.toSorted()]).toEqual(['SUCCEEDED', 'eu-charge', 'us-charge']);
});

it('a step may throw between its results and its next parts', async () => {
  const [readPrices, book] = [outage(2), outage(1)];
  const work = async (context: DurableContext): Promise<void> => {
    const usage = await measure(context, 'eu');
    readPrices();
    await charge(context, usage).then(book);
  };
  const bank = await started({ month: durable((context) => context.step('eu', () => work(context), again)) });
  expect([await bank.stateOf(await bank.run({ type: 'month' })), ...bank.paid]).toEqual(['SUCCEEDED', 'eu-charge']);
});

it('concurrent steps that skip a wait do not succeed with too few results', async () => {
  const steps = Object.entries({ eu: skippingStep('eu'), us: skippingStep('us') });
  const month = durable(async (context) => {
    const counts = steps.map(([name, work]) => context.step(name, () => work(context), again).catch(() => 0));
    await context.addParts([pay(`total-${(await Promise.all(counts)).join('-')}`)]);
  });
  const bank = await started({ month });
  const id = await bank.run({ type: 'month' });
  expect([await bank.stateOf(id), ...bank.paid.toSorted()]).toEqual(['FAILED', 'eu-charge', 'us-charge']);
  expect(await bank.refusalOf(id, onlyFailed)).toContain('incomplete results');
  expect(await bank.refusalOf(id)).toContain('incomplete results');
});

it('a step that has used too few results and thrown does not succeed in its next try', async () => {
  const bill = skippingStep('eu');
  let total: number | undefined;
  const work = async (context: DurableContext): Promise<number> => {
    if (total !== undefined) return total;
    total = await bill(context);
    throw new Error('the mail server is down');
  };
  const bank = await started({ month: durable((context) => context.step('eu', () => work(context), again)) });
  expect([await bank.stateOf(await bank.run({ type: 'month' })), total]).toEqual(['FAILED', 1]);
});

it('a reopened step that skips a wait does not succeed with too few results', async () => {
  const work = skippingStep('eu');
  const month = durable(async (context) => {
    try {
      const count = await context.step('eu', () => work(context), { retries: 0 });
      await context.addParts([pay(`total-${count}`)]);
    } catch (error) {
      await context.step('notify', () => 'sent');
      throw error;
    }
  });
  const bank = await started({ month });
  const { id } = await bank.retry(await bank.run({ type: 'month' }), forced);
  expect([await bank.stateOf(id), ...bank.paid]).toEqual(['FAILED', 'eu-charge']);
});

it('a refused step whose next parts have rightly changed goes on if the retry names it', async () => {
  let hasPrices = false;
  const book = outage(1);
  const work = async (context: DurableContext): Promise<void> => {
    const usage = await measure(context, 'eu');
    if (hasPrices) return charge(context, usage).then(book);
    await context.addParts([pay('alert')]).then(context.waitForParts);
    throw new DoNotRetry('no prices');
  };
  const bank = await started({ month: durable((context) => context.step('eu', () => work(context), again)) });
  let id = await bank.run({ type: 'month' });
  hasPrices = true;
  for (const how of [onlyFailed, forced]) {
    ({ id } = await bank.retry(id, how));
    expect([await bank.stateOf(id), ...bank.paid]).toEqual(['FAILED', 'alert']);
  }
  ({ id } = await bank.retry(id, { force: true, from_steps: ['eu'] }));
  expect([await bank.stateOf(id), ...bank.paid]).toEqual(['SUCCEEDED', 'alert', 'eu-charge']);
});

it('a step whose branches come in another order does not charge its charges', async () => {
  const [regions, book] = [['eu', 'us'], outage(1)];
  const work = async (context: DurableContext): Promise<void> => {
    for (const region of regions) await charge(context, await measure(context, region));
    regions.reverse();
    book();
  };
  const bank = await started({ month: durable((context) => context.step('all', () => work(context), again)) });
  const id = await bank.run({ type: 'month' });
  expect([await bank.stateOf(id), ...bank.paid]).toEqual(['FAILED', 'eu-charge', 'us-charge']);
});

it('an error that may come from too few results reaches no catch', async () => {
  const bill = skippingStep('eu');
  const month = durable(async (context) => {
    const work = async (): Promise<void> => {
      if ((await bill(context)) < 2) throw new Error('not all are charged');
    };
    await context.step('eu', work, again).catch(() => context.addParts([pay('refund')]));
  });
  const bank = await started({ month });
  expect([await bank.stateOf(await bank.run({ type: 'month' })), ...bank.paid]).toEqual(['FAILED', 'eu-charge']);
});

it('a retry names the steps whose results lack failed parts, and can run them again', async () => {
  const month = durable(async (context) => {
    const usage = await context.step('measure', async () => {
      const names: string[] = [];
      await context.addParts(['a', 'b'].map(pay));
      for await (const { name, succeeded } of (await context.waitForParts()).results()) if (succeeded) names.push(name);
      return names;
    });
    await context.step('charge', () => context.addParts(usage.map((name) => pay(`${name}-charge`))));
    await charge(context, []);
  });
  const bank = await started({ month });
  bank.broken.add('b');
  const first = await bank.run({ type: 'month', max_retry_times: 0 });
  bank.repair();
  expect(await bank.refusalOf(first, onlyFailed)).toMatch(/stored results.*measure, charge;/);
  const { id, paid } = await bank.retry(first, { force: true, from_steps: ['measure', 'charge'] });
  expect([await bank.stateOf(id), ...paid]).toEqual(['SUCCEEDED', 'b', 'b-charge']);
});

it('a later wait reports all parts of a step whose last try had nothing left to add', async () => {
  const [open, book] = [['eu1', 'eu2'], outage(1)];
  const month = durable(async (context) => {
    const work = async (): Promise<void> => {
      while (open.length > 0) await charge(context, open.splice(0, 1));
      book();
    };
    await context.step('charge', work, again);
    const charges = await context.step('count', () => namesOf(context, 'eu'));
    await context.addParts([pay(`total-${charges.length}`)]);
  });
  const bank = await started({ month });
  expect([await bank.stateOf(await bank.run({ type: 'month' })), bank.paid.at(-1)]).toEqual(['SUCCEEDED', 'total-2']);
});

it.each([
  [true, 'SUCCEEDED', ['total-2']],
  [false, 'FAILED', []],
])('a renamed step does not succeed without its earlier parts (beside another: %s)', async (hasOther, state, total) => {
  let name = 'eu';
  const bill = skippingStep('eu');
  const month = durable(async (context) => {
    const [count] = await Promise.all([
      context.step(name, () => bill(context), { retries: 0 }),
      hasOther && context.step('us', async () => charge(context, await measure(context, 'us'))),
    ]);
    await context.addParts([pay(`total-${count}`)]);
  });
  const bank = await started({ month });
  const first = await bank.run({ type: 'month' });
  name = 'europe';
  const { id, paid } = await bank.retry(first, onlyFailed);
  expect([await bank.stateOf(id), paid]).toEqual([state, total]);
});

it.each([
  [['a'], 'SUCCEEDED'],
  [['a', 'report'], 'FAILED'],
])('a failed part that a step has seen stays seen after sleeps (failures: %j)', async (broken, state) => {
  const month = durable(async ({ addParts, waitForParts, step, sleep }) => {
    await step('charge', async () => (await addParts([pay('a')]).then(waitForParts)).failed);
    for (const name of ['first', 'second']) await sleep(name, 1_000);
    await addParts([pay('report')]);
  });
  const bank = await started({ month });
  for (const name of broken) bank.broken.add(name);
  expect(await bank.stateOf(await bank.run({ type: 'month' }))).toBe(state);
});
