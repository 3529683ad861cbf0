import { expect, it } from 'vitest';
import { AlertFixture } from './alert-fixture.ts';
import { RateChecks } from './key-checks.ts';

/** Whether the checker objects to two starts of a key with 0.5 a second. Its owner reads the clock between them. */
function objects(first: number, between: readonly number[], second: number): boolean {
  const violations: string[] = [];
  const rates = new RateChecks((message) => violations.push(message));
  rates.started('key', 0, first, 0.5);
  for (const at of between) rates.clockShows(0, at);
  rates.started('key', 0, second, 0.5);
  return violations.length > 0;
}

it('accepts starts that only look close because the clock was set back', () => {
  expect(objects(10_000, [7_000, 10_300], 10_300)).toBe(false);
  expect(objects(10_000, [12_000], 11_998)).toBe(false);
  expect(objects(10_000, [5_000], 7_000)).toBe(false);
});

it('finds a start that is too early, also after the clock was set back', () => {
  expect(objects(10_000, [11_000], 11_998)).toBe(true);
  expect(objects(10_000, [5_000], 6_998)).toBe(true);
});

it('keeps the rate of a key in true time when the clock is set back', async () => {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1 });
  const { db, history, scheduler, storeWall } = cluster.world;
  await cluster.answer(cluster.ownerOf(0).parts.limits.set('group-1', { keys: { startsPerSecond: 0.5 } }));
  const starts: number[] = [];
  const { onApplied } = db;
  db.onApplied = (t, outcome) => {
    onApplied(t, outcome);
    if (t.kind === 'start' && starts.push(scheduler.now) === 1) storeWall.step(-4_700);
  };
  await cluster.submit({ limit_key: 'c-17' }, { limit_key: 'c-17' });
  await cluster.pass(10_000);
  expect(starts).toHaveLength(2);
  expect((starts[1] ?? 0) - (starts[0] ?? 0)).toBeGreaterThanOrEqual(2_000);
  expect(history.violations).toEqual([]);
});
