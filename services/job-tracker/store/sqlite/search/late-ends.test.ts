import { expect, it } from 'vitest';
import { LateEnds } from './late-ends.ts';

it('returns the blocks with many later ends, however many other blocks there are', () => {
  const late = new LateEnds();
  for (let i = 0; i < 512; i++) for (const block of [7, 8]) late.add(block);
  for (let block = 100; block < 10_000; block++) late.add(block);
  expect(late.take(1)).toEqual([7]);
  expect(late.take(9)).toEqual([8]);
  for (let i = 0; i < 511; i++) late.add(7);
  expect(late.take(9)).toEqual([]);
  late.add(7);
  expect(late.take(9)).toEqual([7]);
});
