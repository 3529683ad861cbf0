/** The code after the parts closes the month. It must run once, when every customer who was charged is booked. */
import { describe, expect, it } from 'vitest';
import { DoNotRetry, type EndedParts, type NewPart } from '../../../services/task-tracker/index.ts';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import { failedRun, type Job, onlyFailed } from './billing.ts';

const customer = (name: string): NewPart => ({ name, type: 'customer', payload: name });
const sharded = (type: string): Job => ({ type, sharding: { count: 1 } });
const messageOf = async ({ stage }: Payouts): Promise<string> => (await stage.during(stage.client.get(task))).message;

interface Month {
  bank: Payouts;
  id: string;
  /** The parts that the query for open work finds. */
  open: NewPart[];
  /** The results that each close has seen. */
  closes: string[][];
}

async function failedMonth(job: Job, broken = ['book z'], open = [customer('a'), customer('z')]): Promise<Month> {
  const closes: string[][] = [];
  const close = async ({ failed, results }: EndedParts): Promise<void> => {
    if (failed > 0) throw new DoNotRetry(`${failed} parts failed`);
    const names: string[] = [];
    for await (const { name } of results()) names.push(name);
    closes.push(names.toSorted());
  };
  const [bank, id] = await failedRun(job, broken, {
    returning: ({ addParts }) => (open.length === 0 ? void closes.push([]) : addParts(open)),
    closing: { run: ({ addParts }) => addParts(open), after: (_context, ended) => close(ended) },
    preparing: { before: ({ addParts }) => addParts(open), run: () => 'done' },
    preparingAndClosing: {
      before: ({ addParts }) => addParts(open),
      run: () => 'done',
      after: (_context, ended) => close(ended),
    },
  });
  return { bank, id, open, closes };
}

describe.each<Job>([sharded('closing'), { workflow: { steps: [{ name: 'bill', job: sharded('closing') }] } }])(
  'the hook after of %j',
  (job) => {
    it('waits for a half-done part that the retry leaves out', async () => {
      const { bank, id, open, closes } = await failedMonth(job);
      const part = await bank.part(id, ...(job.workflow ? ['bill', 'z'] : ['z']));
      open.pop();
      const second = await bank.retry(id, onlyFailed);
      expect([closes.length, await bank.stateOf(second.id)]).toEqual([0, 'FAILED']);
      expect(await messageOf(bank)).toContain('partly done');
      expect((await bank.retry(part, onlyFailed)).paid).toEqual(['book z']);
      const third = await bank.retry(second.id, onlyFailed);
      expect([third.paid, closes.length, await bank.stateOf(third.id)]).toEqual([[], 1, 'SUCCEEDED']);
    });

    it('waits for a failed part without saved work that the retry leaves out', async () => {
      const { bank, id, open, closes } = await failedMonth(job, ['charge z']);
      const left = open.splice(1);
      const second = await bank.retry(id);
      expect([closes.length, await bank.stateOf(second.id)]).toEqual([0, 'FAILED']);
      expect(await messageOf(bank)).toContain('left out failed parts');
      open.push(...left);
      const third = await bank.retry(second.id);
      expect([third.paid, closes.length, await bank.stateOf(third.id)]).toEqual([
        ['charge z', 'book z'],
        1,
        'SUCCEEDED',
      ]);
    });

    it('runs if the retry adds that part where the first run did', async () => {
      const { bank, id, closes } = await failedMonth(job);
      const second = await bank.retry(id, onlyFailed);
      expect([second.paid, closes.length, await bank.stateOf(second.id)]).toEqual([['book z'], 1, 'SUCCEEDED']);
    });
  },
);

it.each<Job>([{ type: 'returning' }, { workflow: { steps: [{ name: 'bill', job: { type: 'returning' } }] } }])(
  'a runner that has completed without a half-done part is called again only by force: %j',
  async (job) => {
    const { bank, id, open, closes } = await failedMonth(job);
    const part = await bank.part(id, ...(job.workflow ? ['bill', 'z'] : ['z']));
    open.length = 0;
    const second = await bank.retry(id, onlyFailed);
    expect((await bank.retry(part, onlyFailed)).paid).toEqual(['book z']);
    expect(await bank.refusalOf(second.id, onlyFailed)).toContain('has completed');
    expect(closes).toHaveLength(1);
  },
);

describe('the parts of the hook before, which a retry does not call', () => {
  it.each([
    ['charge z', ['charge z', 'book z']],
    ['book z', ['book z']],
  ])('go on after %s has failed', async (broken, paid) => {
    const { bank, id } = await failedMonth(sharded('preparing'), [broken]);
    bank.broken.add(broken);
    const second = await bank.retry(id, onlyFailed);
    expect(await bank.stateOf(second.id)).toBe('FAILED');
    bank.repair();
    const third = await bank.retry(second.id, onlyFailed);
    expect([third.paid, await bank.stateOf(third.id)]).toEqual([paid, 'SUCCEEDED']);
  });

  it('are all in the results of the hook after', async () => {
    const { bank, id, closes } = await failedMonth(sharded('preparingAndClosing'), ['charge z']);
    await bank.retry(id, onlyFailed);
    expect(closes).toEqual([['0', 'a', 'z']]);
  });
});
