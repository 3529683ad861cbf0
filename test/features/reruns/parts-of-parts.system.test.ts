/** A region or shard adds its customers. Their parts belong to the run around it, unless it is retried by its own id. */
import { describe, expect, it } from 'vitest';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import { failedRun, type Job, onlyFailed } from './billing.ts';

type Fault = 'before adding' | 'after adding' | 'none';

async function failedMonth(job: Job, first: Fault): Promise<[Payouts, string, (fault: Fault) => void]> {
  let fault = first;
  const [bank, id] = await failedRun(job, ['book z'], {
    regions: ({ addParts }) => addParts([{ name: 'north', type: 'region' }]),
    region: async ({ addParts }) => {
      if (fault !== 'before adding')
        await addParts(['a', 'z'].map((name) => ({ name, type: 'customer', payload: name })));
      if (fault !== 'none') throw new Error('the database is down');
    },
  });
  fault = 'none';
  return [bank, id, (next) => (fault = next)];
}

const sharded: Job = { type: 'region', sharding: { count: 1 } };
const messageOf = async ({ stage }: Payouts): Promise<string> => (await stage.during(stage.client.get(task))).message;

describe.each<[string, Job]>([
  ['north', { type: 'regions' }],
  ['0', sharded],
])('the part %s', (name, job) => {
  it('is not retried alone after it has added parts', async () => {
    const [bank, id] = await failedMonth(job, 'after adding');
    expect(await bank.refusalOf(await bank.part(id, name), onlyFailed)).toContain(id);
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['book z']);
  });

  it('is not retried alone after it has added parts in an earlier run', async () => {
    const [bank, id, setFault] = await failedMonth(job, 'none');
    setFault('before adding');
    const second = await bank.retry(id, onlyFailed);
    setFault('none');
    expect(await bank.refusalOf(await bank.part(second.id, name), onlyFailed)).toContain(second.id);
  });

  it('must be finished alone after it has added parts alone', async () => {
    const [bank, id] = await failedMonth(job, 'before adding');
    bank.broken.add('book z');
    const alone = await bank.retry(await bank.part(id, name), onlyFailed);
    bank.repair();
    const second = await bank.retry(id, onlyFailed);
    expect([second.paid, await messageOf(bank)]).toEqual([[], expect.stringContaining(alone.id)]);
    expect((await bank.retry(alone.id, onlyFailed)).paid).toEqual(['book z']);
    const third = await bank.retry(second.id, onlyFailed);
    expect([third.paid, await bank.stateOf(third.id)]).toEqual([[], 'SUCCEEDED']);
  });
});

it('the error of a run with shards counts their parts apart', async () => {
  const [bank] = await failedMonth(sharded, 'after adding');
  expect(await messageOf(bank)).toMatch(/^1 of 1 shards failed, and 1 part\n/);
});

it.each(['saves', 'is at-most-once'])(
  'a succeeded part that %s and adds a part runs again only by force',
  async (how) => {
    const own = how === 'saves' ? { type: 'savingBatch' } : ({ type: 'batch', on_worker_loss: 'FAIL' } as const);
    const [bank, id] = await failedRun({ type: 'month' }, ['z'], {
      month: ({ addParts }) => addParts([{ name: 'ann', ...own }]),
    });
    expect(await bank.refusalOf(id, onlyFailed)).toContain('part ann');
    expect((await bank.retry(await bank.part(id, 'z'))).paid).toEqual(['z']);
  },
);

it('a succeeded part that saves after it has added a part runs again only by force', async () => {
  const [bank, id] = await failedRun({ type: 'month' }, ['z'], {
    month: ({ addParts }) => addParts([{ name: 'ann', type: 'savingLate' }]),
    savingLate: async ({ addParts, save }) => {
      await addParts([{ name: 'z', type: 'pay', payload: 'z' }]);
      await save('charged');
    },
  });
  expect(await bank.refusalOf(id, onlyFailed)).toContain('part ann');
});

it('the only part that adds one is found among more than 10,000', async () => {
  // Numbered parts are listed from the highest on.
  const others = Array.from({ length: 10_000 }, (_each, at) => ({ name: String(at + 3), type: 'list' }));
  const [bank, id] = await failedRun({ type: 'month' }, ['z'], {
    month: ({ addParts }) => addParts([{ name: '2', type: 'adding', on_worker_loss: 'FAIL' }, ...others]),
    adding: ({ addParts }) => addParts([{ name: '1', type: 'pay', payload: 'z' }]),
  });
  expect(await bank.refusalOf(id, onlyFailed)).toContain('part 2');
});

it('a retry warns that any other part which has added parts runs again', async () => {
  const [bank, id] = await failedMonth({ type: 'regions' }, 'none');
  expect(await bank.retry(id, onlyFailed)).toMatchObject({
    paid: ['book z'],
    warning: expect.stringContaining('north'),
  });
});

it.each<[string, Job]>([
  ['', { type: 'numbering' }],
  ['0.', { type: 'numbering', sharding: { count: 1 } }],
])('names such as %s1 do not pass for positions in a retry', async (prefix, job) => {
  const [bank, id] = await failedRun(job, ['z'], {
    numbering: ({ addParts }) =>
      addParts(['a', 'z'].map((payload, at) => ({ name: `${prefix}${at + 1}`, type: 'pay', payload }))),
  });
  const second = await bank.retry(id, onlyFailed);
  expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['z']]);
});
