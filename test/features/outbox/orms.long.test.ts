import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { sqlOutbox } from '../../../services/job-client/index.js';
import { openDatabase, type OutboxDatabase } from '../../kit/outbox-database.js';
import { type Postgres, startPostgres } from '../../kit/postgres.js';
import { Application, installTimeoutMs } from '../../harness/deploy/application.js';

const app = new Application('orms');
let postgres: Postgres;
let db: OutboxDatabase;

beforeAll(async () => {
  postgres = await startPostgres();
  db = openDatabase(postgres.url);
  await app.install();
  // Without a path, Prisma downloads the engine for migrations, which this command does not use.
  await app.run(['node_modules/.bin/prisma', 'generate'], { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath });
}, installTimeoutMs);
afterAll(async () => {
  await db.close();
  await postgres.stop();
  app.remove();
});

const dropTables = (): Promise<void> => db.exec('DROP TABLE IF EXISTS lts_outbox, lts_outbox_relay');
beforeEach(dropTables);

it.each(['prisma', 'drizzle', 'kysely', 'knex', 'postgres', 'typeorm', 'typeorm-sqlite', 'sequelize'])(
  'the outbox with %s runs the jobs of a commit, and not that of a rollback',
  async (name) => {
    await expect(app.run([process.execPath, `${name}.mjs`], { DATABASE_URL: postgres.url })).resolves.toBe('');
  },
);

it('drizzle-kit push keeps the tables of the outbox with their rows, and creates the same', async () => {
  const options = ['--dialect=postgresql', '--schema=drizzle-schema.mjs', `--url=${postgres.url}`];
  const push = (): Promise<string> => app.run(['node_modules/.bin/drizzle-kit', 'push', ...options]);
  const definitions = `SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default, identity_generation)
    FROM information_schema.columns WHERE table_schema = 'public'
    UNION SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1`;
  const outbox = sqlOutbox({ dialect: 'postgres' });
  await db.exec(outbox.schema);
  await db.commit(outbox.insert([{ task_id: 'mail', node_group: 'shop' }]));
  const expected = await db.query(definitions, []);
  await push();
  expect(await db.query(definitions, [])).toEqual(expected);
  expect(await db.query('SELECT task_id FROM lts_outbox', [])).toEqual([{ task_id: 'mail' }]);
  await dropTables();
  await push();
  expect(await db.query(definitions, [])).toEqual(expected);
});
