import { describe, expect, it } from 'vitest';
import { sized } from '../kit/sized.ts';
import { simulate } from './simulate.ts';

describe('a seed', () => {
  it.each(sized([3], [3, 9]))('%i has the same trace each time, with or without output', async (seed) => {
    const lines: string[] = [];
    const first = await simulate(seed);
    const second = await simulate(seed, (line) => lines.push(line));
    expect(second).toEqual(first);
    expect(lines.length).toBeGreaterThan(1_000);
  });

  it('has another trace than other seeds', async () => {
    expect((await simulate(3)).hash).not.toBe((await simulate(5)).hash);
  });
});
