import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Patch, patched, patchOf } from './patch.ts';

/** Few keys and values, so that two values mostly have something in common. */
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, '', 'a', false),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.constantFrom('a', '0', 'length', 'constructor', '__proto__'), tie('value')),
  ),
}));

const sent = <T>(given: T): T => JSON.parse(JSON.stringify(given)) as T;
const textOf = (given: unknown): string =>
  JSON.stringify(given, (_, each: unknown) =>
    typeof each !== 'object' || each === null || Array.isArray(each)
      ? each
      : Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => a.localeCompare(b))),
  );

it('a patch turns any answer into any other, and leaves the former one as it is', async () => {
  await fc.assert(
    fc.property(value, value, (first, second) => {
      const [before, after] = [sent({ data: first }), sent({ data: second })];
      expect(textOf(patched(before, sent<Patch>(patchOf(before, after) ?? {})))).toBe(textOf(after));
      expect(textOf(before.data)).toBe(textOf(first));
    }),
    { seed: 1, numRuns: 2_000 },
  );
});

it('a patch names only what has changed', () => {
  const before = [{ id: 'a', running: 1 }, { id: 'b' }, { id: 'c' }];
  expect(patchOf(before, [{ id: 'a' }, { id: 'b' }, { id: 'c', running: 2 }])).toEqual({
    0: { running: [] },
    2: { running: [2] },
  });
});

it('a patch of a list that grows or shrinks has only the new items and the changes', () => {
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((id) => ({ id, host: id.repeat(20), running: 0 }));
  expect(patchOf([a, c, d], [a, b, c, { ...d, running: 1 }])).toEqual([1, 0, [b], { 3: { running: [1] } }]);
  expect(patchOf([a, b, c, d], [{ ...a, running: 1 }, d])).toEqual([1, 2, [], { 0: { running: [1] } }]);
});
