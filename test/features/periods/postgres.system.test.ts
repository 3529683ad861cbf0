import pg from 'pg';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { sized } from '../../kit/sized.ts';
import { checkTroubledMonths } from './troubled-months.ts';
import { checkYears } from './years.ts';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());
beforeEach(async () => {
  const client = new pg.Client({ connectionString: postgres.url });
  await client.connect();
  await client.query('DROP SCHEMA IF EXISTS lts CASCADE');
  await client.end();
});

it.each(Array.from({ length: sized(1, 10) }, (_, i) => i + 1_001))(
  'the schedule of seed %i bills each period once on PostgreSQL',
  async (seed) => {
    expect(await checkYears(seed, sized(0.2, 1), postgres.url)).toBeUndefined();
  },
);

it.each(Array.from({ length: sized(1, 10) }, (_, i) => i + 1_001))(
  'the failures, retries and deletes of seed %i bill each month once on PostgreSQL',
  async (seed) => expect(await checkTroubledMonths(seed, postgres.url)).toBeUndefined(),
);
