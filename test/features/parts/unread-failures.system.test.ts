// System parts: none.
import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import {
  durable,
  type EndedParts,
  Outcome,
  type Runner,
  type RunnerWithOptions,
} from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

const parts = ['ada', 'bob'].map((name) => ({ name, type: 'charge', payload: name }));
const name = { node_group: 'shop', task_id: 'bill' };
type Bill = Runner | RunnerWithOptions;

/** Runs a bill while Bob's bank is closed. A failed one is retried when the bank is open again. */
async function bill(runner: (charge: (customer: string) => void) => Bill, fields = {}): Promise<string[]> {
  const effects: string[] = [];
  let isClosed = true;
  const charge = (customer: string): void => {
    if (isClosed && customer === 'bob') throw new Error('the bank is closed');
    effects.push(customer);
  };
  const lts = await played({ workers: { shop: { bill: runner(charge), charge: ({ job }) => charge(job.text()) } } });
  const ended = async (): Promise<string> => {
    await lts.advance('1h');
    const { state, instance_id: id } = await lts.client.get(name);
    effects.push(state.replace('INSTANCE_STATE_', ''));
    return id;
  };
  await lts.client.submit({ ...name, type: 'bill', ...fields });
  const id = await ended();
  if (effects.at(-1) !== 'FAILED') return effects;
  isClosed = false;
  await lts.client.retry({ instance_id: id });
  await ended();
  return effects;
}

const repaired = ['ada', 'FAILED', 'bob', 'SUCCEEDED'];
const accepted = ['ada', 'SUCCEEDED'];

it.each<[string, (ended: EndedParts) => unknown, string[]]>([
  ['ignores', () => 'done', repaired],
  ['returns', (ended) => ended, repaired],
  ['prints', (ended) => inspect(ended) + JSON.stringify(ended), repaired],
  ['counts', (ended) => ended.failed, accepted],
  ['lists', (ended) => ended.results()[Symbol.asyncIterator]().next(), accepted],
  ['spreads', (ended) => ({ ...ended }).failed, accepted],
])('code that %s the summary of a failed part or shard', async (_, look, expected) => {
  const plain: Bill = async ({ runParts }) => look(await runParts('charges', parts));
  const outsideSteps = durable(async ({ runParts }) => look(await runParts('charges', parts)));
  const inStep = durable(({ runParts, step }) => step('all', async () => look(await runParts('charges', parts))));
  for (const runner of [plain, outsideSteps, inStep]) expect(await bill(() => runner)).toEqual(expected);
  const sharded = (charge: (customer: string) => void): Bill => ({
    run: ({ shard }) => charge(shard.parameter),
    after: (_context, shards) => look(shards),
  });
  expect(await bill(sharded, { sharding: { count: 2, parameters: ['ada', 'bob'] } })).toEqual(expected);
});

it('a sleep does not hide a failed part from a later attempt', async () => {
  const runner: Bill = async ({ runParts, attempt }) => {
    if (attempt > 1) return 'done';
    await runParts('charges', parts);
    return Outcome.sleep('1m');
  };
  expect(await bill(() => runner)).toEqual(repaired);
});

it('no shard starts after an unread failure in the hook before', async () => {
  const runner = (charge: (customer: string) => void): Bill => ({
    before: ({ runParts }) => runParts('charges', parts),
    run: () => charge('shard'),
  });
  expect(await bill(runner, { sharding: { count: 1 } })).toEqual(['ada', 'FAILED', 'bob', 'shard', 'SUCCEEDED']);
});

it('one read at the end covers all calls for a batch', async () => {
  const runner: Bill = async ({ runParts }) => {
    for (const part of parts) await runParts('charges', [part]);
    return (await runParts('charges', [])).failed;
  };
  expect(await bill(() => runner)).toEqual(accepted);
});
