/** The hooks of shards add parts. A later attempt or retry skips `before`, and must not change the work of either hook. */
import { describe, expect, it } from 'vitest';
import { type NewPart, Outcome, type RunnerContext } from '../../../services/task-tracker/index.ts';
import { Payouts } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { failedRun, type Job, onlyFailed } from './billing.ts';

const pay = (name: string): NewPart => ({ name, type: 'pay', payload: name });
const month: Job = { type: 'month', sharding: { count: 1 } };

describe.each<[Job, string[]]>([
  [month, ['p', 'q']],
  [{ ...month, sharding: { broadcast: true } }, []],
  [{ ...month, sharding: { count: 2, max_parallel: 1 } }, []],
])('the parts of after run once in %j, with the parts %j of before', (job, prepared) => {
  async function start(after: (context: RunnerContext) => void): Promise<Payouts> {
    const bank = await Payouts.start(() => ({
      month: {
        before: ({ addParts }) => addParts(prepared.map(pay)),
        run: () => 'done',
        after: async (context) => {
          await context.runParts('after', [pay('a'), pay('z')]);
          after(context);
        },
      },
    }));
    await bank.startWorker();
    return bank;
  }
  const expected = ['SUCCEEDED', ['a', ...prepared, 'z']];

  it('after an error', async () => {
    const bank = await start(({ attempt }) => {
      if (attempt === 1) throw new Error('the database is down');
    });
    const id = await bank.run({ ...job, max_retry_times: 1 });
    await bank.stage.advance(5 * minuteMs);
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(expected);
  });

  it('after a deployment', async () => {
    const bank = await start(() => undefined);
    bank.slow.add('z');
    const id = await bank.run(job);
    await bank.deploy();
    await bank.stage.advance(30 * minuteMs);
    // The deployment may interrupt the slow payment itself.
    const paid = bank.paid.filter((name) => name !== 'z').concat('z');
    expect([await bank.stateOf(id), paid.toSorted()]).toEqual(expected);
  });
});

it('after gets only its shards, not the parts that it has added in an earlier attempt', async () => {
  const bank = await Payouts.start(() => ({
    month: {
      run: () => 'done',
      after: async ({ addParts, attempt }, shards) => {
        let count = 0;
        for await (const { succeeded } of shards.results()) if (succeeded) count++;
        await addParts([pay(`total-${count}`)]);
        return attempt === 1 ? Outcome.sleep(1_000) : 'done';
      },
    },
  }));
  await bank.startWorker();
  const id = await bank.run({ type: 'month', sharding: { count: 2 } });
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['total-2']]);
});

it('a failed part that after has added fails a later attempt that does not add it again', async () => {
  const [bank, id] = await failedRun({ ...month, max_retry_times: 1, retry_policy: { delay: 1_000 } }, ['z'], {
    month: {
      run: () => 'done',
      after: ({ addParts, attempt }) =>
        attempt > 1 || addParts([pay('z')]).then(() => Promise.reject(new Error('the database is down'))),
    },
  });
  expect(await bank.stage.during(bank.stage.client.get({ instance_id: id }))).toMatchObject({
    attempt: 2,
    message: '1 part did not succeed',
  });
});

it('a retry does not call a succeeded adder of before again', async () => {
  const customers = ['a', 'z'].map((name) => ({ name, type: 'customer', payload: name }));
  let calls = 0;
  const [bank, first] = await failedRun(month, ['book z'], {
    month: { before: ({ addParts }) => addParts([{ name: 'north', type: 'region' }]), run: () => 'done' },
    region: ({ addParts }) => (calls++, addParts(customers)),
  });
  bank.broken.add('book z');
  const second = await bank.retry(first, onlyFailed);
  bank.repair();
  const third = await bank.retry(second.id, onlyFailed);
  expect([await bank.stateOf(third.id), second.paid, third.paid, calls]).toEqual(['SUCCEEDED', [], ['book z'], 1]);
});
