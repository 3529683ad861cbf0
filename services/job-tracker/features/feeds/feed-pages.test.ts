import { expect, it } from 'vitest';
import { type Batch, type Cursor, cursorOf, itemsAfter } from './feed-pages.ts';

function batch(attempt: number, first: number, letters: string): Batch {
  const values = Array.from(letters, (json) => ({ json, step: '', begins: json === json.toUpperCase() }));
  return { attempt, first, values };
}

it('a reader gets each value and mark once from any cursor, although batches were stored twice', () => {
  const batches = [batch(1, 1, 'ab'), batch(1, 1, 'ab'), batch(1, 2, 'bCd'), batch(3, 1, 'e')];
  const read = (after: string, weight = Infinity): ReturnType<typeof itemsAfter> => {
    const cursor = cursorOf(after) as Cursor;
    const stored = batches.filter(({ attempt }) => attempt >= cursor.attempt);
    return itemsAfter(stored, cursor, { weight });
  };
  const all = read('');
  expect(all.map(({ json = '|' }) => json).join('')).toBe('|ab|Cd|e');
  for (const [i, { cursor = '' }] of all.entries()) expect(read(cursor)).toEqual(all.slice(i + 1));
  expect(read('', 1)).toEqual(all.slice(0, 2));
});
