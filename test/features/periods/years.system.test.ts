import { expect, it } from 'vitest';
import { sized } from '../../kit/sized.ts';
import { checkYears } from './years.ts';

it.each(Array.from({ length: sized(5, 100) }, (_, i) => i + 1))(
  'the schedule of seed %i bills each period once',
  async (seed) => {
    expect(await checkYears(seed, sized(0.2, 1))).toBeUndefined();
  },
);
