import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../kit/postgres.ts';
import { sized } from '../kit/sized.ts';
import { checkSeed } from './check-seed.ts';
import { Fleet } from '../harness/played/fleet.ts';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

it('PostgreSQL keeps the worker of a run with @reboot for the next owner', async () => {
  const fleet = await Fleet.open(postgres.url);
  await fleet.submit('t', { cron_expression: '@reboot', max_retry_times: 1, placement: { order: 'FIRST' } });
  fleet.broken.add('b');
  for (const node of 'ab') await fleet.start(node);
  await fleet.stage.restartTracker();
  await fleet.stage.advance(60_000);
  expect(fleet.ran()).toEqual({ t: 'abb' });
});

it.each(Array.from({ length: sized(4, 30) }, (_, i) => i + 101))(
  'the application of seed %i holds on PostgreSQL',
  async (seed) => {
    expect(await checkSeed(seed, postgres.url)).toBeUndefined();
  },
);
