import { expect, it } from 'vitest';
import { oldestFirst, type ReadPage } from './oldest-first.js';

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
