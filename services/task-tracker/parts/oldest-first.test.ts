import { expect, it } from 'vitest';
import { oldestFirst } from './oldest-first.js';

it.each([0, 2_000, 1_000_000])(
  'turns a list round with %i bytes of memory, although pages end elsewhere each time',
  async (bytes) => {
    let reads = 0;
    const read: Parameters<typeof oldestFirst>[0] = (token) => {
      const from = token === '' ? 50 : Number(token);
      const to = Math.max(from - ((reads++ * 5) % 8), 0);
      const names = Array.from({ length: from - to }, (_, i) => String(from - i));
      const results = names.map((name) => ({ name, instanceId: '', succeeded: true, result: '', truncated: false }));
      return Promise.resolve({ results, next: to === 0 ? '' : String(to) });
    };
    const names: number[] = [];
    for await (const { name } of oldestFirst(read, bytes)) names.push(Number(name));
    expect(names).toEqual(Array.from({ length: 50 }, (_, i) => i + 1));
  },
);
