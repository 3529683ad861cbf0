import pg from 'pg';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { Connection } from '../../../../services/job-tracker/store/postgres/connections/connection.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { type PgBouncer, startPgBouncer } from '../../../kit/pgbouncer.ts';
import { startPostgres } from '../../../kit/postgres.ts';
import { finish, OpenStore } from '../fixture.ts';
import { PostgresFixture } from './fixture.ts';

const server = startPostgres();
let started: Promise<PgBouncer> | undefined;
const pooler = async (): Promise<PgBouncer> => (started ??= startPgBouncer(await server));
afterAll(async () => {
  await (await started)?.stop();
  await (await server).stop();
});

it('a pooler needs no setting, but options of the address that it refuses are an error of the settings', async () => {
  const fixture = await PostgresFixture.make(await server);
  const url = (await pooler()).urlOf(fixture.url);
  const open = await OpenStore.of(fixture.connect({ url }));
  await open.running();
  expect((await open.load(0)).executing).toHaveLength(1);
  await expect(fixture.connect({ url: `${url}?options=-c%20work_mem%3D8MB` }).open()).rejects.toMatchObject({
    reason: 'CONFIG_INVALID',
    message: expect.stringContaining('remove options'),
  });
  await fixture.destroy();
});

it('leaves nothing in the sessions that others use next', async () => {
  const fixture = await PostgresFixture.make(await server);
  const url = (await pooler()).urlOf(fixture.url);
  const store = fixture.connect({ url, pooled: true });
  const open = await OpenStore.of(store);
  const seq = await open.running();
  await open.one(finish(seq));
  await store.appendLogs('group', []);
  await store.purge(Date.now() + 86_400_000, 1_000);
  const other = new pg.Client({ connectionString: url });
  await other.connect();
  // Settings that PgBouncer itself sets for each client.
  const tracked = ['application_name', 'client_encoding', 'DateStyle', 'TimeZone', 'standard_conforming_strings'];
  const { rows } = await other.query(
    `SELECT name FROM pg_settings WHERE source = 'session' AND name <> ALL ($1)
     UNION ALL SELECT 'statement ' || name FROM pg_prepared_statements
     UNION ALL SELECT 'lock ' || objid FROM pg_locks WHERE locktype = 'advisory'
     UNION ALL SELECT 'channel ' || channel FROM pg_listening_channels() AS channel
     UNION ALL SELECT 'table ' || relname FROM pg_class WHERE relpersistence = 't'`,
    [tracked],
  );
  await other.end();
  expect(rows).toEqual([]);
  await fixture.destroy();
});

it('names the statement of a commit only on a direct connection, also if a pooler accepts the options of a session', async () => {
  const fixture = await PostgresFixture.make(await server);
  const lenient = await startPgBouncer(await server, 'ignore_startup_parameters = options');
  onTestFinished(() => lenient.stop());
  const namesAt = async (url: string): Promise<number> => {
    const options = {
      url,
      what: 'commit',
      who: 'test',
      pooled: false,
      statementTimeoutMs: 0,
      prepared: 'SELECT $1::int',
    };
    const connection = await Connection.make(options, systemClock);
    await connection.query(options.prepared, [1]);
    const { rows } = await connection.query('SELECT name FROM pg_prepared_statements', undefined);
    await connection.close();
    return rows.length;
  };
  expect([await namesAt(fixture.url), await namesAt(lenient.urlOf(fixture.url))]).toEqual([1, 0]);
  await fixture.destroy();
});
