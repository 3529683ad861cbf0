import { deepStrictEqual } from 'node:assert';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { storedResult } from '../../../services/task-tracker/durable/step-values.ts';
import { resultBytes } from '../../../shared/workflow/durable/run-limits.ts';
import { chunkOf, recordsOf } from '../../../shared/workflow/journal-chunks.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import type { StepFailed } from '../../../services/task-tracker/index.ts';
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

class Invoice {
  net = 100;

  get gross(): number {
    return this.net * 1.19;
  }
}

const rows = (count: number): object[] =>
  Array.from({ length: count }, (_, id) => ({ id: BigInt(id), paidAt: id % 2 ? new Date(id) : null }));

const kept: Record<string, unknown> = {
  dates: { at: new Date(0), text: '1970-01-01T00:00:00.000Z', empty: [{}, []] },
  numbers: [Number.NaN, Infinity, -Infinity, -0, 2n ** 64n, undefined, null],
  maps: [new Map([['a', new Set([1n])]]), new Map([[new Date(0), 1]]), new Map([['a', undefined]]), new Map()],
  bytes: [Buffer.from([7]), Uint8Array.of(7), Uint8Array.of(7).buffer],
  vectors: [Float32Array.of(0.1, Number.NaN), BigInt64Array.of(-1n), new Float64Array()],
  errors: [new TypeError('bad'), Object.assign(new Error('gone'), { status: 404, at: new Date(0) })],
  names: JSON.parse('{"__proto__":1,"*":2}', (_, value: unknown) => (value === 1 ? new Date(0) : value)),
  'many rows': rows(500),
  'more rows': rows(600),
};

it('each attempt gets the values of its steps as they were', async () => {
  const got: Record<string, unknown>[] = [];
  const { lts, effects, after } = await saga(async ({ step, sleep }, _call, done) => {
    const results: Record<string, unknown> = {};
    for (const [name, value] of Object.entries(kept)) results[name] = await step(name, () => done.push(name) && value);
    got.push(results);
    await sleep('pause', '1m');
  });
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED', Object.keys(kept)]);
  deepStrictEqual(got, [kept, kept]);
  expect(await lts.logs((await lts.client.get(task)).instance_id)).toEqual([]);
});

it('a Map keeps its order, an invalid Date stays one, and other instances become their JSON', async () => {
  const { after } = await saga(async ({ step }) => {
    const ranks = new Map(['2', '1'].map((id) => [id, 0]));
    const got = await step('read', () => ({ ranks, at: new Date('never'), url: new URL('http://a/'), no: undefined }));
    return [[...got.ranks.keys()], String(got.at), got.url satisfies string, 'no' in got];
  });
  expect(await after('1s')).toBe('SUCCEEDED [["2","1"],"Invalid Date","http://a/",false]');
});

it('a journal has plain JSON, and long kinds stay out of the records of a chunk', () => {
  const plain = storedResult({ at: new Date(0), ids: new Map([['a', new Set([1n])]]), error: new Error('bad') });
  expect(plain.value).toEqual({ at: '1970-01-01T00:00:00.000Z', ids: { a: ['1'] }, error: 'Error: bad' });
  const entries = [rows(500), new Date(0), rows(600)].map((value, at) => ({ name: `s${at}`, ...storedResult(value) }));
  const chunk = chunkOf(1, entries);
  expect(chunk.records.length).toBeLessThan(1_000);
  expect((JSON.parse(chunk.results) as unknown[]).slice(0, 2)).toEqual([entries[0]?.value, entries[2]?.value]);
  expect(recordsOf(chunk)).toEqual(entries);
  expect(resultBytes(entries)).toBeGreaterThan(chunk.results.length);
});

describe.each<[string, () => unknown, (result: never) => unknown]>([
  ['an instance of Response', () => new Response('paid'), (reply: Response) => reply.ok],
  ['an instance of Money', () => ({ price: new Money() }), ({ price }: { price: object }) => ({ ...price })],
  ['an instance with the getter gross', () => new Invoice(), ({ gross }: Invoice) => gross],
  ['a function', () => ({ parse: Number }), ({ parse }: { parse: () => unknown }) => parse()],
  ['a value that is circular', () => ({ config: { token: 'hunter2' }, request }), (reply: object) => 'data' in reply],
])('a result with %s', (description, work, use) => {
  it('may stay unused, or be returned', async () => {
    const { lts, after } = await saga(async ({ step, sleep }) => {
      const result = await step('pay', work);
      await sleep('pause', '1m');
      return result;
    });
    await after('1s');
    const asleep = await lts.client.get(task);
    expect(JSON.stringify(asleep)).not.toContain('hunter2');
    expect([await after('1h'), await lts.logs(asleep.instance_id)]).toEqual([expect.stringMatching(/^SUCCEEDED/), []]);
  });

  it('fails the run at its use, and no compensation begins', async () => {
    const { lts, effects, after } = await saga(async ({ step, addParts }, call) => {
      try {
        use((await step('pay', work)) as never);
      } catch {
        await Promise.all([call('refund'), addParts([{ name: 'apology', type: 'saga' }])]);
      }
    });
    expect(await after('1h')).toMatch(new RegExp(`^FAILED step pay has returned ${description}.*cannot be stored`));
    const parts = await lts.client.list({ node_group: 'g', parent: (await lts.client.get(task)).instance_id });
    expect([effects, parts.instances]).toEqual([[], []]);
  });
});

it('the error of a step keeps its simple fields in each attempt', async () => {
  const got: unknown[] = [];
  const fields = { status: 404, isFinal: true, requestId: 'r-1' };
  const thrown = Object.assign(new Error('gone'), { body: 'x'.repeat(3_000), request }, fields);
  const { after } = await saga(async ({ step, sleep }) => {
    await step('read', () => Promise.reject(thrown), { retries: 0 }).catch(({ cause }: StepFailed) => got.push(cause));
    await sleep('pause', '1m');
  });
  expect(await after('1h')).toBe('SUCCEEDED');
  expect(got.map((cause) => Object.fromEntries(Object.entries(cause as Error)))).toEqual(
    Array(2).fill({ ...fields, name: 'Error' }),
  );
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
