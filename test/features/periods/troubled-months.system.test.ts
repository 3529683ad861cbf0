import { expect, it } from 'vitest';
import { sized } from '../../kit/sized.ts';
import { checkTroubledMonths } from './troubled-months.ts';

it.each(Array.from({ length: sized(4, 30) }, (_, i) => i + 1))(
  'the failures, retries and deletes of seed %i bill each month once',
  async (seed) => expect(await checkTroubledMonths(seed)).toBeUndefined(),
);
