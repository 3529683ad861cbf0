import { expect, it } from 'vitest';
import { simulate } from './simulate.ts';

/** Number of seeds in each test file. `npm run simulate` plays more. */
export const perFile = 2;

/** Defines a test for a part of the seeds. They are spread over files, because files run in parallel. */
export function greenSeeds(part: number): void {
  const from = part * perFile + 1;
  it(`keeps every promise with the seeds ${from} to ${from + perFile - 1}`, async () => {
    for (let seed = from; seed < from + perFile; seed++) {
      const { violations } = await simulate(seed);
      expect(violations, `npm run simulate -- --seed ${seed} --verbose`).toEqual([]);
    }
  });
}
