import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { diffRows } from './line-diff.ts';

it('puts changed lines beside each other, and leaves gaps for added and removed ones', () => {
  const [a, b] = ['a b c d e'.split(' '), 'a B c e f'.split(' ')];
  const rows = diffRows(a, b).map(({ before = -1, after = -1, isChanged }) =>
    [a[before] ?? '_', b[after] ?? '_'].join(isChanged ? '≠' : '='),
  );
  expect(rows).toEqual(['a=a', 'b≠B', 'c=c', 'd≠_', 'e=e', '_≠f']);
});

it('shows each line once and in order, and calls only equal lines unchanged', async () => {
  const lines = fc.array(fc.constantFrom('a', 'b', 'c'));
  await fc.assert(
    fc.property(lines, lines, (a, b) => {
      const rows = diffRows(a, b);
      expect(rows.flatMap(({ before }) => before ?? [])).toEqual([...a.keys()]);
      expect(rows.flatMap(({ after }) => after ?? [])).toEqual([...b.keys()]);
      for (const { before = -1, after = -2, isChanged } of rows) expect(isChanged || a[before] === b[after]).toBe(true);
    }),
    { seed: 1 },
  );
});
