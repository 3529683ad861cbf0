import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { createPostgresStore } from '../../../../services/job-tracker/store/postgres/postgres-store.ts';
import { PostgresTools } from '../../../../services/job-tracker/store/postgres/postgres-tools.ts';
import { eventually } from '../../../kit/eventually.ts';
import { type Postgres, startPostgres, startStandby } from '../../../kit/postgres.ts';
import { admit, enroll, finish, limit, OpenStore } from '../fixture.ts';

/** A real server whose commits wait for a stand-by, and that stand-by. */
let primary: Postgres;
let standby: Postgres;

beforeAll(async () => {
  primary = await startPostgres();
  standby = await startStandby(primary);
  await sql("ALTER SYSTEM SET synchronous_standby_names = '*'");
  await sql('SELECT pg_reload_conf()');
  // The store must receive warnings despite this setting.
  await sql('ALTER ROLE postgres SET client_min_messages = error');
});
afterAll(async () => {
  await standby.stop();
  await primary.stop();
});

async function sql<R extends pg.QueryResultRow>(text: string, url = primary.url): Promise<R[]> {
  const client = new pg.Client({ connectionString: url });
  client.on('error', () => undefined);
  await client.connect();
  try {
    return (await client.query<R>(text)).rows;
  } finally {
    await client.end();
  }
}

/** Ends the waits of commits for the missing stand-by. `how` is a function of the server. */
async function endWaits(how: 'pg_cancel_backend' | 'pg_terminate_backend', name: string): Promise<void> {
  await eventually(
    async () => {
      const ended = await sql(
        `SELECT ${how}(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = '${name}'`,
      );
      return ended.length > 0;
    },
    { what: `${name} waits for the stand-by` },
  );
}

function connect(): Promise<OpenStore> {
  const store = createPostgresStore({ url: primary.url, cluster: 'test', partitions: 4, who: 'x' });
  onTestFinished(() => store.close());
  return OpenStore.of(store);
}

it.each(['pg_cancel_backend', 'pg_terminate_backend'] as const)(
  'does not confirm a commit that the stand-by lacks when %s ends the wait for it',
  async (how) => {
    const open = await connect();
    const running = await open.running({ taskId: newId() });
    await standby.kill('SIGQUIT');
    const job = admit({ taskId: newId() });
    for (const transition of [job, enroll({ taskId: newId() }), finish(running), limit({ backlog: 10 })]) {
      const outcome = open.one(transition).catch((error: unknown) => error);
      await endWaits(how, 'lts/commit/x');
      expect(await outcome).toMatchObject({ reason: 'STORE_FAILED', rolledBack: false });
    }
    const wanted = { cluster: 'test', partitions: 4, requireSyncReplica: false };
    const tools = new PostgresTools(primary.url, false, wanted, systemClock);
    const adopted = tools.adopt({ seenEpoch: 0, paused: false, now: Date.now() }).catch((error: unknown) => error);
    await endWaits(how, `lts/adopt/${process.pid}`);
    expect(await adopted).toMatchObject({ reason: 'STORE_FAILED' });

    // The next take of the owner waits for the stand-by, which then has all earlier commits, too.
    const again = connect();
    await standby.restart();
    expect(await (await again).one(job)).toMatchObject({ result: 'again' });
    const onStandby = (): Promise<unknown[]> => sql(`SELECT id FROM lts.instance WHERE id = '${job.id}'`, standby.url);
    await eventually(async () => (await onStandby()).length === 1, { what: 'the job can be read on the stand-by' });
  },
);

it('warns of a pooler that hides the end of such a wait', async () => {
  const store = createPostgresStore({ url: primary.url, cluster: 'test', partitions: 4, pooled: true });
  onTestFinished(() => store.close());
  await store.open();
  expect((await store.health()).warnings).toMatchObject([
    { reason: 'ACKS_NOT_REPLICATED', message: expect.stringContaining('client_min_messages') },
  ]);
});
