import { afterAll } from 'vitest';
import { type PgBouncer, startPgBouncer } from '../../../kit/pgbouncer.ts';
import { startPostgres } from '../../../kit/postgres.ts';
import { queueStoreConformance } from '../suite.ts';
import { makeTemplate, PostgresFixture } from './fixture.ts';

const server = startPostgres();
let started: Promise<PgBouncer> | undefined;
let template: Promise<string> | undefined;
const pooler = async (): Promise<PgBouncer> => (started ??= startPgBouncer(await server));
afterAll(async () => {
  await (await started)?.stop();
  await (await server).stop();
});

queueStoreConformance('PostgreSQL behind a pooler in transaction mode', async () => {
  const fixture = await PostgresFixture.make(await server, await (template ??= makeTemplate(await server)));
  const { urlOf } = await pooler();
  return {
    connect: (options) => fixture.connect({ url: urlOf(fixture.url), pooled: true, ...options }),
    expect: (from, until) => fixture.expect(from, until),
    destroy: () => fixture.destroy(),
  };
});
