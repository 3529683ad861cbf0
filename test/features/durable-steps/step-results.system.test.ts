import { expect, it } from 'vitest';
import { z } from 'zod';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { saga, task } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

const request: Record<string, unknown> = { authorization: 'hunter2' };
request['socket'] = { request };

class Money {
  readonly #cents = 7;
  get cents(): number {
    return this.#cents;
  }
}

it.each<[string, unknown, unknown, RegExp?]>([
  [
    'plain data',
    { at: new Date(0), none: undefined, empty: [{}, []] },
    { at: '1970-01-01T00:00:00.000Z', empty: [{}, []] },
  ],
  ['a function', { rows: [1], parse: Number }, { rows: [1] }, /a Function in parse/],
  ['a Map', new Map([['a', new Set([1n])]]), { a: ['1'] }, /a Map, a Set in a, a BigInt in 0/],
  ['NaN', { mean: Number.NaN }, { mean: null }, /NaN in mean/],
  ['a Buffer', Buffer.from([7]), { type: 'Buffer', data: [7] }, /a Buffer/],
  [
    'only getters',
    [new URLSearchParams(), new Money()],
    [{}, {}],
    /all members of a URLSearchParams in 0, all members of a Money in 1/,
  ],
  ['a cycle', { config: { token: 'hunter2' }, request }, undefined, /whole result is dropped.*circular.*socket/],
])('each attempt gets the stored form of a result with %s', async (_, result, stored, warning) => {
  const got: unknown[] = [];
  const { lts, effects, after } = await saga(async ({ step, sleep }, _call, done) => {
    got.push(await step('read', () => done.push('read') && result));
    await sleep('pause', '1m');
  });
  await after('1s');
  const asleep = await lts.client.get(task);
  expect([await after('1h'), effects, got]).toStrictEqual(['SUCCEEDED', ['read'], [stored, stored]]);
  const lines = await lts.logs(asleep.instance_id);
  expect(lines).toEqual(warning ? [expect.stringMatching(warning)] : []);
  expect(JSON.stringify([asleep, lines])).not.toContain('hunter2');
});

it('a step fails if the work of its result has not run', async () => {
  const { after } = await saga(({ step }) => step('send', () => ({ subscribe: String, pipe: String })));
  expect(await after('1h')).toMatch(/^FAILED .*an Observable/);
});

it('a typed result counts as it is stored', async () => {
  const create = jobType({ type: 'create', node_group: 'g', result: z.object({ id: z.number() }) });
  const { lts } = await scene(() => create.runner(() => ({ id: 7, reload: Number })));
  expect((await lts.client.run(create.job({}))).result).toEqual({ id: 7 });
});
