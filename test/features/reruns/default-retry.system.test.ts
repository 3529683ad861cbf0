// System parts: none.
import { Client } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { DoNotRetry, durable } from '../../../services/task-tracker/index.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

const customers = ['ada', 'bob', 'eve'];
const bill = { type: 'bill', payload: 'March' };

/** Runs a bill whose part for Bob fails, and repairs the bank. */
async function failedBill(): Promise<{ bank: Payouts; id: string }> {
  const bank = await Payouts.start(() => ({
    bill: async ({ runParts, job }) => {
      const parts = customers.map((name) => ({
        name,
        as_job: true as const,
        type: 'pay',
        payload: `${name} ${job.text()}`,
      }));
      if ((await runParts('charges', parts)).failed > 0) throw new DoNotRetry('a charge has failed');
    },
  }));
  await bank.startWorker();
  bank.broken.add('bob March');
  const id = await bank.run(bill);
  expect(bank.paid.toSorted()).toEqual(['ada March', 'eve March']);
  bank.repair();
  return { bank, id };
}

it('a retry charges only the customer whose part has failed', async () => {
  const { bank, id } = await failedBill();
  expect((await bank.retry(id)).paid).toEqual(['bob March']);
});

it('so does a retry by filter, also from a caller that sends only_failed as false', async () => {
  const { bank } = await failedBill();
  const { stage } = bank;
  const client = openClient(Client, stage.address);
  onTestFinished(() => client.close());
  const call = {
    name: 'JobService/RetryJobs',
    request: { ...task, only_failed: false, skip_repaired: false },
  } as const;
  await stage.during(answerOf((answer) => startCall(client, call, Infinity, answer)));
  await stage.advance(minuteMs);
  expect(bank.paid.slice(2)).toEqual(['bob March']);
});

it.each([{ from_start: true }, { only_failed: false }])('%j charges everybody again', async (how) => {
  const { bank, id } = await failedBill();
  expect((await bank.retry(id, how)).paid.toSorted()).toEqual(['ada March', 'bob March', 'eve March']);
});

it('a run that has succeeded starts over', async () => {
  const { bank, id } = await failedBill();
  const finished = await bank.retry(id);
  expect((await bank.retry(finished.id)).paid.toSorted()).toEqual(['ada March', 'bob March', 'eve March']);
});

it.each([
  [{ only_failed: true }, ['bob April']],
  [{ from_start: true }, ['ada April', 'bob April', 'eve April']],
])('a new payload is refused until the caller says %j', async (how, paid) => {
  const { bank, id } = await failedBill();
  await expect(bank.retry(id, { payload: 'April' })).rejects.toThrow(/--only-failed to keep .* --from-start to repeat/);
  expect((await bank.retry(id, { payload: 'April', ...how })).paid.toSorted()).toEqual(paid);
  expect(bank.paid).toHaveLength(2 + paid.length);
});

it('a new payload needs no choice if no work is done', async () => {
  const bank = await Payouts.start();
  await bank.startWorker();
  bank.broken.add('bbo');
  expect((await bank.retry(await bank.run({ type: 'pay', payload: 'bbo' }), { payload: 'bob' })).paid).toEqual(['bob']);
});

it.each([
  [{}, 1],
  [{ from_start: true }, 2],
])('with %j, the tries of a durable step have %i idempotency keys', async (how, count) => {
  const keys: string[] = [];
  const bank = await Payouts.start((pay) => ({
    order: durable(({ step }) => step('charge', ({ key }) => (keys.push(key), pay('ada')))),
  }));
  await bank.startWorker();
  bank.broken.add('ada');
  const id = await bank.run({ type: 'order' });
  bank.repair();
  expect((await bank.retry(id, how)).paid).toEqual(['ada']);
  expect([keys.length, new Set(keys).size]).toEqual([2, count]);
});

it('a retry that would keep undone work is refused, and its advice works', async () => {
  const bank = await Payouts.start();
  await bank.startWorker();
  const step = (name: string): { name: string; job: { type: string; payload: string } } => ({
    name,
    job: { type: 'pay', payload: name },
  });
  const steps = [
    step('charge'),
    { ...step('ship'), after: ['charge'] },
    { ...step('refund'), on_any_failure: true, undoes: true },
  ];
  bank.broken.add('ship');
  const id = await bank.run({ workflow: { steps } });
  bank.repair();
  expect(await bank.refusalOf(id)).toContain('retry with --from-start');
  expect((await bank.retry(id, { from_start: true })).paid).toEqual(['charge', 'ship']);
});

it('a filter skips and names a failure whose schedule has succeeded since, unless it is told not to', async () => {
  const bank = await Payouts.start();
  const { stage } = bank;
  await bank.startWorker();
  bank.broken.add('sync');
  await stage.during(
    stage.client.submit({ ...task, type: 'pay', payload: 'sync', repeat_interval: '1h', repeat_count: 5 }),
  );
  await stage.advance(minuteMs);
  const { instance_id: failed } = await stage.during(stage.client.get(task));
  bank.repair();
  await stage.advance(60 * minuteMs);

  const { warnings } = await stage.during(stage.client.retry(task));
  await stage.advance(minuteMs);
  expect([bank.paid, warnings]).toEqual([['sync'], [expect.stringContaining(`skipped run ${failed} of t`)]]);
  await stage.during(stage.client.retry({ ...task, skip_repaired: false }));
  await stage.advance(minuteMs);
  expect(bank.paid).toEqual(['sync', 'sync']);
});
