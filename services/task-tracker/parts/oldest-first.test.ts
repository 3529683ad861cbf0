import { expect, it } from 'vitest';
import { oldestFirst, type ReadPage } from './oldest-first.ts';

it.each([
  [0, []],
  [2_000, []],
  [1_000_000, []],
  [0, ['1', '10', '20', '21']],
  [2_000, ['10', '50']],
])(
  'turns a list round with %i bytes of memory and the cursors %j, although pages end elsewhere each time',
  async (bytes, cursors) => {
    let reads = 0;
    const read: ReadPage = (token) => {
      const before = token === '' ? 51 : Number(token);
      const last = Math.max(before - 1 - ((reads++ * 5) % 8), 1);
      const names = Array.from({ length: before - last }, (_, i) => String(before - 1 - i));
      const results = names.map((name) => ({ name, instanceId: name, succeeded: true, result: '', truncated: false }));
      return Promise.resolve({ results, next: last === 1 ? '' : String(last) });
    };
    const names: number[] = [];
    for await (const { name } of oldestFirst(read, cursors, bytes)) names.push(Number(name));
    expect(names).toEqual(Array.from({ length: 50 }, (_, i) => i + 1));
  },
);

it.each([
  ['six small pages', '', 7],
  ['one large page', 'x'.repeat(2_000), 2],
])('reads %s ahead', async (_name, result, expected) => {
  const tokens: string[] = [];
  const read: ReadPage = (token) => {
    const name = String(Number(token || 21) - 1);
    if (token !== '') tokens.push(token);
    return Promise.resolve({
      results: [{ name, instanceId: name, succeeded: true, result, truncated: false }],
      next: '',
    });
  };
  const cursors = Array.from({ length: 20 }, (_, i) => String(i + 1));
  await oldestFirst(read, cursors, 10_000)[Symbol.asyncIterator]().next();
  expect(tokens).toEqual(cursors.slice(0, expected));
});
