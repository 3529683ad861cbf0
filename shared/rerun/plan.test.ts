import { expect, it } from 'vitest';
import { bounded, forceReasonsOf, listed, obstacle, type PlanRow, withPlanOf } from './plan.ts';

it('a plan for 100,000 parts is small, and many rows of one reason hide no other', () => {
  const names = Array.from({ length: 100_000 }, (_, i) => `part-${i}`);
  const many = names.slice(0, 500).flatMap((name) => obstacle('CHANGED', name));
  const plan = bounded([...listed('RUNS', 'part', names), ...many, ...obstacle('REPEATS', 'done')]);
  expect(JSON.stringify(plan).length).toBeLessThan(2_000);
  expect([plan[0]?.count, plan.at(-1)?.count, forceReasonsOf(plan)]).toEqual([100_000, 490, ['REPEATS', 'CHANGED']]);
});

it('the sum of thousands of plans counts all, and names the first tasks', () => {
  let sum: PlanRow[] = [];
  for (let i = 0; i < 3_000; i++)
    sum = withPlanOf(sum, `t${i}`, [...listed('KEPT', 'part', ['a', 'b']), ...obstacle('CHANGED', 'refunded')]);
  expect([sum.length, sum[0]?.count, sum[1]?.text, sum.at(-1)?.count]).toEqual([12, 6_000, 't0: refunded', 2_990]);
});
