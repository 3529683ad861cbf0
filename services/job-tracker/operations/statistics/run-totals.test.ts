import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { RunCounts } from './run-counts.ts';
import { RunTotals } from './run-totals.ts';

it('puts each duration into the bucket of its power of 4, and keeps the exact sum', async () => {
  const nearBound = fc.tuple(fc.nat(14), fc.integer({ min: -1, max: 1 })).map(([power, by]) => 4 ** power + by);
  await fc.assert(
    fc.property(fc.array(fc.oneof(nearBound, fc.integer({ min: -10, max: 1e9 }))), (durations) => {
      const totals = new RunTotals();
      const expected = Array.from({ length: 15 }, () => 0);
      for (const ms of durations) {
        const counts = new RunCounts();
        counts.ran.add(ms);
        totals.add('g', 't', counts);
        // From 16 ms on, a duration that equals a bound shares its range with longer ones.
        const bucket = expected.findIndex((_, power) => power === 14 || (ms <= 4 ? ms <= 4 ** power : ms < 4 ** power));
        expected[bucket] = (expected[bucket] ?? 0) + 1;
      }
      const sumMs = durations.reduce((sum, ms) => sum + Math.max(0, ms), 0);
      expect(totals.of('g', 't').ran).toMatchObject({ counts: expected, sumMs });
    }),
  );
});

it('counts types after 200 pairs and groups after 200 as other, and loses no run', () => {
  const totals = new RunTotals();
  const one = new RunCounts([1]);
  for (let type = 0; type < 1_000; type++) totals.add('first', `t${type}`, one);
  for (let group = 0; group < 1_000; group++) totals.add(`g${group}`, 't0', one);
  totals.add('first', 't0', one);
  const submitted = new Map(totals.all().map((pair) => [`${pair.nodeGroup} ${pair.type}`, pair.numbers.submitted]));
  expect(
    ['first t0', 'first t199', 'first other', 'g198 other', 'other other'].map((key) => submitted.get(key)),
  ).toEqual([2, 1, 800, 1, 801]);
  expect(submitted.size).toBe(401);
});
