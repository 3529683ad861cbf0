import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../kit/postgres.js';
import { sized } from '../kit/sized.js';
import { checkSeed } from './check-seed.js';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

it.each(Array.from({ length: sized(4, 30) }, (_, i) => i + 101))(
  'the application of seed %i holds on PostgreSQL',
  async (seed) => {
    expect(await checkSeed(seed, postgres.url)).toBeUndefined();
  },
);
