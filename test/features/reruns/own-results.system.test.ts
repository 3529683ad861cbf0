/** A wait reports the charges of an earlier attempt too. Only a runner that takes them for its input must be stopped. */
import { expect, it } from 'vitest';
import { DoNotRetry, type NewPart, type RunnerContext } from '../../../services/task-tracker/index.js';
import { onlyFailed } from './billing.js';
import { failOnce, measured, pay, started } from './phases.js';

const month = { type: 'month', max_retry_times: 1 };

it.each([[['b']], [[]]])('a runner that measures only %j again does not charge its charges', async (open) => {
  const bank = await started({
    month: async (context) => {
      const usage = await measured(context, context.attempt === 1 ? ['a', 'b'] : open);
      for (const name of usage) await context.addParts([pay(`charge-${name}`)]);
      await context.waitForParts();
      failOnce(context);
    },
  });
  const id = await bank.run(month);
  expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['FAILED', ['charge-a', 'charge-b']]);
});

it.each([
  ['a transaction', ['a', 'b']],
  ['a transaction', ['a', 'b', 'free']],
  ['its customer', ['a', 'b', 'free']],
])('a retry with numbered charges, each of which returns %s, charges none of %j twice', async (returns, customers) => {
  const charged: string[] = [];
  let isDown = true;
  const bank = await started({
    usage: ({ job }) => job.taskId,
    charge: ({ job }) => (charged.push(job.text()), returns === 'its customer' ? job.text() : `tx-${charged.length}`),
    month: async ({ checkpoint, save, addParts, waitForParts }) => {
      if (!checkpoint) await addParts(customers.map((name) => ({ name, type: 'usage' }))).then(() => save(1));
      const charges: NewPart[] = [];
      for await (const { result } of (await waitForParts()).results())
        if (result !== 'free') charges.push({ name: `charge-${charges.length}`, type: 'charge', payload: result });
      if (returns === 'a transaction' && customers.length > 2) await addParts(charges);
      else for (const part of charges) await addParts([part]);
      await waitForParts();
      if (isDown) throw new DoNotRetry('the database is down');
    },
  });
  const id = await bank.run({ type: 'month' });
  isDown = false;
  const second = await bank.retry(id, onlyFailed);
  expect([await bank.stateOf(second.id), charged.toSorted()]).toEqual(['FAILED', ['a', 'b']]);
});

it.each([
  ['one for each result', ['a', 'b', 'c']],
  ['all from one result', ['list']],
])('a runner with a checkpoint completes its charges, %s', async (_form, first) => {
  const charges = ['charge-a', 'charge-b', 'charge-c'];
  const bank = await started({
    month: async (context: RunnerContext) => {
      await measured(context, first);
      await context.save('measured');
      for (const name of charges) {
        if (name === 'charge-b') failOnce(context);
        await context.addParts([pay(name)]);
      }
    },
  });
  expect([await bank.stateOf(await bank.run(month)), bank.paid.toSorted()]).toEqual(['SUCCEEDED', charges]);
});

it('a runner with a checkpoint does not charge its charges under a new prefix', async () => {
  const bank = await started({
    month: async (context) => {
      const usage = await measured(context, ['a']);
      await context.addParts(usage.map((name) => pay(`v${context.attempt}-${name}`)));
      await context.save('added').then(context.waitForParts);
      failOnce(context);
    },
  });
  expect([await bank.stateOf(await bank.run(month)), bank.paid]).toEqual(['FAILED', ['v1-a']]);
});
