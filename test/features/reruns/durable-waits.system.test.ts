/** A retry of a durable run begins with the parts of all phases. Each wait must report only those up to its own. */
import { expect, it } from 'vitest';
import { DoNotRetry, durable, type DurableContext } from '../../../services/task-tracker/index.js';
import { onlyFailed } from './billing.js';
import { pay, started } from './phases.js';

async function succeeded({ waitForParts }: DurableContext): Promise<string[]> {
  const names: string[] = [];
  for await (const part of (await waitForParts()).results()) if (part.succeeded) names.push(part.name);
  return names.toSorted();
}

const measure = ({ addParts }: DurableContext): Promise<number> => addParts(['a', 'b'].map(pay));
const charge = ({ addParts }: DurableContext, names: string[]): Promise<number> =>
  addParts(names.map((name) => pay(`charge-${name}`)));

async function close({ waitForParts }: DurableContext): Promise<void> {
  if ((await waitForParts()).failed > 0) throw new DoNotRetry('parts have failed');
}

async function bill(context: DurableContext): Promise<void> {
  await measure(context);
  await charge(context, await succeeded(context));
  await close(context);
}

const forms: Record<string, (context: DurableContext) => Promise<unknown>> = {
  'outside of steps': bill,
  'in one step': (context) => context.step('bill', () => bill(context)),
  'around a sleep': async (context) => {
    await context.step('prepare', () => close(context));
    await context.step('measure', () => measure(context));
    const usage = await succeeded(context);
    await context.sleep('pause', 1_000);
    await charge(context, usage);
    await close(context);
  },
};
const all = ['a', 'b', 'charge-a', 'charge-b'];

it.each(Object.keys(forms).flatMap((form) => ['b', 'charge-b'].map((broken) => [form, broken] as const)))(
  'a runner with phases %s charges once after the failure of %s',
  async (form, broken) => {
    const bank = await started({ month: durable(async (context) => forms[form]?.(context)) });
    bank.broken.add(broken);
    const id = await bank.run({ type: 'month' });
    bank.repair();
    const second = await bank.retry(id, { ...onlyFailed, force: true });
    expect([await bank.stateOf(second.id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', all]);
  },
);

it.each([1_000, 0])('a step with two phases charges once if it is tried again after %i ms', async (delay) => {
  let tries = 0;
  const work = async (context: DurableContext): Promise<void> => {
    await bill(context);
    if (++tries === 1) throw new Error('the database is down');
  };
  const month = durable((context) => context.step('bill', () => work(context), { retries: 1, delay }));
  const bank = await started({ month });
  expect([await bank.stateOf(await bank.run({ type: 'month' })), bank.paid.toSorted()]).toEqual(['SUCCEEDED', all]);
});

it('a stored wait reports the parts of its parts, although a retry adds them last', async () => {
  const bank = await started({
    region: async ({ addParts }) => {
      await addParts(['a', 'b'].map(pay));
    },
    month: durable(async (context) => {
      await context.addParts([{ name: 'region', type: 'region' }]);
      await charge(
        context,
        (await succeeded(context)).filter((name) => name !== 'region'),
      );
      await close(context);
    }),
  });
  bank.broken.add('charge-b');
  const id = await bank.run({ type: 'month' });
  bank.repair();
  const second = await bank.retry(id, onlyFailed);
  expect([await bank.stateOf(second.id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', all]);
});

it.each([true, false])('a retry that needs a wait less gets all its charges (added in a step: %s)', async (inStep) => {
  let seen: string[] = [];
  const bank = await started({
    month: durable(async (context) => {
      await measure(context);
      if ((await succeeded(context)).length < 2) await context.waitForParts();
      const add = (): Promise<number> => charge(context, ['a', 'b']);
      await (inStep ? context.step('charge', add) : add());
      seen = await succeeded(context);
      await close(context);
    }),
  });
  bank.broken.add('b');
  const id = await bank.run({ type: 'month' });
  bank.repair();
  const second = await bank.retry(id, { ...onlyFailed, force: true });
  expect([await bank.stateOf(second.id), seen]).toEqual(['SUCCEEDED', all]);
});

it.each([[['charge-b']], [['b', 'charge-b']]])(
  'a stored wait keeps the ids of its parts after failures of %j',
  async (broken) => {
    const bank = await started({
      month: durable(async (context) => {
        await measure(context);
        const usage = await context.waitForParts();
        if (usage.failed > 0) throw new DoNotRetry('parts have failed');
        for await (const { name, instanceId } of usage.results())
          await context.addParts([{ ...pay(`charge-${name}`), name: instanceId }]);
        await close(context);
      }),
    });
    for (const name of broken) bank.broken.add(name);
    let id = await bank.run({ type: 'month' });
    for (const name of broken) {
      bank.broken.delete(name);
      ({ id } = await bank.retry(id, onlyFailed));
    }
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', all]);
  },
);

it('a step that skips a wait in its second try does not succeed with too few results', async () => {
  let [isCharged, isDown] = [false, true];
  const work = async (context: DurableContext): Promise<string[]> => {
    if (isCharged) return succeeded(context);
    await bill(context);
    isCharged = true;
    if (isDown) throw new Error('the database is down');
    return succeeded(context);
  };
  const month = durable(async (context) => {
    const names = await context.step('bill', () => work(context), { retries: 1, delay: 1_000 });
    await context.addParts([pay(`total-${names.length}`)]);
  });
  const bank = await started({ month });
  const id = await bank.run({ type: 'month' });
  expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['FAILED', all]);
  expect(await bank.refusalOf(id, onlyFailed)).toContain('incomplete results');

  isCharged = isDown = false;
  const second = await bank.retry(id, { ...onlyFailed, force: true });
  expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['total-4']]);
});
