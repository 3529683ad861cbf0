import { expect, it } from 'vitest';
import { MemoryLines } from './line-store.ts';

const chunk = (text: string): { text: string }[] => [{ text: text.repeat(87) }];

it('keeps chunks of lines in memory up to its size, and hands them out again after a rewind', () => {
  // Each chunk has 100 bytes as JSON.
  const store = new MemoryLines(200);
  expect(['a', 'b', 'c'].map((text) => store.keep(chunk(text)))).toEqual([true, true, false]);
  const [first, second, third] = [store.next(), store.next(), store.next()];
  expect([first?.lines, second?.lines, third]).toEqual([chunk('a'), chunk('b'), undefined]);
  store.forget([first?.id ?? '']);
  expect(store.keep(chunk('c'))).toBe(true);
  store.rewind();
  expect([store.next()?.lines, store.next()?.lines, store.next()]).toEqual([chunk('b'), chunk('c'), undefined]);
});
