// The relay on a database that fails, or holds unusual rows.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../services/job-client/index.ts';
import { submitStatements } from '../../../services/job-client/relay/submit-sql.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf } from '../../kit/outbox-database.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { type Application, openApplication, unserved } from './application.ts';

const suite = new Suite();
let postgres: Postgres;

beforeAll(async () => {
  [postgres] = await Promise.all([startPostgres(), suite.start('sqlite')]);
});
afterAll(async () => {
  await postgres.stop();
  await suite.stop();
});

const addressOf = (dialect: string): string => (dialect === 'sqlite' ? join(suite.folder, 'shop.db') : postgres.url);

async function open(dialect: string): Promise<Application> {
  const app = await openApplication(addressOf(dialect), { gateway: suite.address });
  onTestFinished(() => app.relay.close().then(() => app.db.exec('DELETE FROM lts_submit')));
  return app;
}

const raw = (sql: string): { sql: string; values: string[] } => ({ sql, values: [] });
const taskOf = async (id = ''): Promise<unknown> => (await suite.client.get({ instance_id: id })).job?.task_id;

describe.each(['sqlite', 'postgres'] as const)('on %s', (dialect) => {
  it('warns once about a row that has waited for 5 minutes, and not before', async () => {
    const app = await open(dialect);
    const commitAged = async (ageMs: number): Promise<void> => {
      const insert = insertOf(app.db.dialect, [unserved(newId())]);
      await app.db.commit(insert, raw(`UPDATE lts_submit SET created_at = created_at - ${ageMs}`));
      await app.relay.flush();
    };
    await commitAged(120_000);
    expect(app.logged('outbox.old')).toEqual([]);
    await commitAged(300_001);
    await commitAged(300_001);
    expect(app.logged('outbox.old').map(({ ageMs }) => Number(ageMs) >= 300_000)).toEqual([true]);
  });

  it('relays and resends rows whose numbers have gaps and exceed 32 bits', async () => {
    const app = await open(dialect);
    await app.commit(unserved(newId()));
    await app.db.exec(
      dialect === 'sqlite'
        ? 'UPDATE sqlite_sequence SET seq = 5000000000'
        : 'ALTER TABLE lts_submit ALTER seq RESTART WITH 5000000000',
    );
    const [old = ''] = await app.commit(unserved(`old-${dialect}`, { instance_id: newId(1e12) }));
    await app.relay.flush();
    const resent = await app.relay.resend([old]);
    await app.emptied();
    expect(await taskOf(resent.get(old))).toBe(`old-${dialect}`);
  });

  it('gets past more damaged rows than a page has', async () => {
    const app = await open(dialect);
    const damaged = insertOf(
      app.db.dialect,
      Array.from({ length: 520 }, () => unserved('damaged')),
    );
    const sound = insertOf(app.db.dialect, [unserved(`sound-${dialect}`)]);
    await app.db.commit(damaged, raw("UPDATE lts_submit SET job = '[]'"), sound);
    await app.relay.flush();
    expect(await app.relay.status()).toMatchObject({ waiting: 0, refused: 520 });
    expect(await taskOf(sound.ids[0])).toBe(`sound-${dialect}`);
  });

  it('leaves the lease to another replica while its own deletes fail', async () => {
    const broken = await open(dialect);
    const { query } = broken.db;
    const { remove } = submitStatements(dialect);
    broken.db.query = (sql, values) =>
      sql.startsWith(remove) ? Promise.reject(new Error('timeout')) : query(sql, values);
    const [id] = await broken.commit(unserved(`undeleted-${dialect}`));
    await eventually(() => broken.logged('outbox.failed').length > 1);
    const sound = await open(dialect);
    await sound.emptied();
    expect(await taskOf(id)).toBe(`undeleted-${dialect}`);
    expect(sound.logged('outbox.duplicate')).toEqual([]);
  });
});

it('backs off while PostgreSQL is down, and goes on after its restart', async () => {
  const app = await open('postgres');
  await postgres.kill('SIGQUIT');
  const fourth = await eventually(() => app.logged('outbox.failed')[3]);
  expect(fourth.at - (app.logged('outbox.failed')[2]?.at ?? Infinity)).toBeGreaterThan(750);
  await postgres.restart();
  const [id] = await app.commit(unserved('restarted'));
  await app.emptied();
  expect(await taskOf(id)).toBe('restarted');
});

it('lets open transactions on PostgreSQL insert one task without waiting for each other', async () => {
  const app = await open('postgres');
  const insert = (): ReturnType<typeof insertOf> => insertOf(app.db.dialect, [unserved('shared')]);
  const end = await app.db.begin(insert());
  const [waiting] = await app.commit(unserved('shared'));
  await app.emptied();
  await end('COMMIT');
  await app.emptied();
  expect(app.logged('outbox.duplicate')).toMatchObject([{ waiting }]);
});
