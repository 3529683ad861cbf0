/** The hooks of shards add parts. A later attempt or retry skips `before`, and must not change the work of either hook. */
import { describe, expect, it } from 'vitest';
import { DoNotRetry, type NewPart, type RunnerContext } from '../../../services/task-tracker/index.js';
import { Payouts } from '../../harness/played/payouts.js';
import { minuteMs } from '../../harness/played/stage.js';
import { failedRun, type Job, onlyFailed } from './billing.js';

const pay = (name: string): NewPart => ({ name, type: 'pay', payload: name });
const month: Job = { type: 'month', sharding: { count: 1 } };

async function addAndWait({ addParts, waitForParts }: RunnerContext, ...parts: NewPart[]): Promise<number> {
  await addParts(parts);
  return (await waitForParts()).failed;
}

describe.each<[Job, string[]]>([
  [month, ['p', 'q']],
  [{ ...month, sharding: { broadcast: true } }, []],
  [{ ...month, sharding: { count: 2, max_parallel: 1 } }, []],
])('the unnamed parts of after run once in %j, with the parts %j of before', (job, prepared) => {
  async function start(after: (context: RunnerContext) => void): Promise<Payouts> {
    const bank = await Payouts.start(() => ({
      month: {
        before: ({ addParts }) => addParts(prepared.map(pay)),
        run: () => 'done',
        after: async (context) => {
          await addAndWait(context, { type: 'pay', payload: 'a' }, { type: 'pay', payload: 'z' });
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

it('after does not go on without its half-done part if before had waited', async () => {
  const open = ['a', 'z'].map((name) => ({ name, type: 'customer', payload: name }));
  const seen: number[] = [];
  const [bank, id] = await failedRun(month, ['book z'], {
    month: {
      before: (context) => addAndWait(context, pay('p')).then(() => undefined),
      run: () => 'done',
      after: async (context) => {
        seen.push(await addAndWait(context, ...open));
        if (seen.at(-1)) throw new DoNotRetry('parts have failed');
      },
    },
  });
  open.pop();
  expect([await bank.stateOf((await bank.retry(id, onlyFailed)).id), seen]).toEqual(['FAILED', [1]]);
});

it.each<Job>([month, { type: 'saved' }])('a retry of %j keeps the wait between two failed parts', async (job) => {
  const bill = async (context: RunnerContext): Promise<number> => {
    await addAndWait(context, pay('a'), pay('z'));
    return addAndWait(context, pay('statement'));
  };
  const [bank, first] = await failedRun(job, ['z', 'statement'], {
    month: { before: (context) => bill(context).then(() => undefined), run: () => 'done' },
    saved: async (context) => {
      const failed = context.checkpoint ? (await context.waitForParts()).failed : await bill(context);
      await context.save('billed');
      if (failed > 0) throw new DoNotRetry('parts have failed');
    },
  });
  for (const name of ['z', 'statement']) bank.broken.add(name);
  const second = await bank.retry(first, onlyFailed);
  bank.repair();
  bank.slow.add('z');
  const third = await bank.retry(second.id, onlyFailed);
  expect(third.paid).toEqual(['z']);
  await bank.stage.advance(30 * minuteMs);
  expect([await bank.stateOf(third.id), bank.paid]).toEqual(['SUCCEEDED', ['a', 'z', 'statement']]);
});

it('a retry fails if a part before a kept wait fails again, and its runner does not wait', async () => {
  const [bank, id] = await failedRun({ type: 'saved' }, ['z', 'statement'], {
    saved: async (context) => {
      if (context.checkpoint) return;
      await addAndWait(context, pay('z'));
      await context.addParts([pay('statement')]);
      await context.save('billed');
    },
  });
  bank.broken.add('z');
  const second = await bank.retry(id, onlyFailed);
  expect([await bank.stateOf(second.id), second.paid]).toEqual(['FAILED', ['statement']]);
});

it.each([true, false])('a retry does not call a succeeded adder of before again, named: %s', async (isNamed) => {
  const customers = ['a', 'z'].map((name) => ({ type: 'customer', payload: name, ...(isNamed && { name }) }));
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

describe('an unnamed part that another shard adds in the retry', () => {
  async function failedMonth(lists: string[][]): Promise<[Payouts, string]> {
    return failedRun({ type: 'split', sharding: { count: 2 } }, ['z'], {
      split: ({ addParts, shard }) => {
        const names = lists[shard?.index ?? 0];
        if (names === undefined) throw new DoNotRetry('the database is down');
        return addParts(names.map((payload) => ({ type: 'pay', payload })));
      },
    });
  }

  it('is refused if it has succeeded, and that shard had added all its parts', async () => {
    const lists = [['a', 'z'], ['b']];
    const [bank, id] = await failedMonth(lists);
    lists.splice(0, 2, ['new', 'b'], ['a', 'z']);
    const second = await bank.retry(id, onlyFailed);
    const third = await bank.retry(second.id, onlyFailed);
    expect([await bank.stateOf(third.id), bank.paid.toSorted()]).toEqual(['FAILED', ['a', 'b', 'new', 'z']]);
    lists.splice(0, 2, [], []);
    expect(await bank.stateOf((await bank.retry(third.id, onlyFailed)).id)).toBe('SUCCEEDED');
  });

  it('runs if that shard had failed, since both may need it', async () => {
    const lists = [['a']];
    const [bank, id] = await failedMonth(lists);
    lists.push(['a']);
    const second = await bank.retry(id, onlyFailed);
    expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['a']]);
    const lines = await bank.stage.during(bank.stage.client.logs({ instance_id: await bank.part(second.id, '1') }));
    expect(lines.map(({ text }) => text)).toEqual([expect.stringContaining('as part 0.1')]);
  });

  it('runs if shards have added equal parts before', async () => {
    const lists = [['a', 'b', 'z'], ['a']];
    const [bank, id] = await failedMonth(lists);
    lists[1]?.push('b');
    expect((await bank.retry(id, onlyFailed)).paid.toSorted()).toEqual(['b', 'z']);
  });
});
