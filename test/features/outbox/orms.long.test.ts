import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { lts } from '../../kit/lts.ts';
import { openDatabase, type OutboxDatabase } from '../../kit/outbox-database.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { Application, installTimeoutMs } from '../../harness/deploy/application.ts';

// Its package.json stays at Prisma's CLI 7, since @prisma/client has no release 8.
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

const dropTables = (): Promise<void> => db.exec('DROP TABLE IF EXISTS lts_outbox_relay, lts_submit');
beforeEach(dropTables);

it.each(['prisma', 'drizzle', 'kysely', 'knex', 'postgres', 'typeorm', 'typeorm-sqlite', 'sequelize'])(
  'the outbox with %s runs the jobs of a commit, and not that of a rollback',
  async (name) => {
    await expect(app.run([process.execPath, `${name}.mjs`], { DATABASE_URL: postgres.url })).resolves.toBe('');
  },
);

const pushSchema = (file: string): Promise<string> =>
  app.run([
    'node_modules/.bin/drizzle-kit',
    'push',
    '--dialect=postgresql',
    `--schema=${file}`,
    `--url=${postgres.url}`,
  ]);
const definitions = `SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default, identity_generation)
  FROM information_schema.columns WHERE table_schema = 'public'
  UNION SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1`;

it('Drizzle creates the table lts_submit as the command does, and both ORMs insert into it without a cast', async () => {
  await db.exec((await lts(['outbox', 'schema', 'postgres'])).out);
  const expected = await db.query(definitions, []);
  await dropTables();
  await pushSchema('submit-schema.mts');
  expect(await db.query(definitions, [])).toEqual(expected);

  const tools = join(packageRoot, 'node_modules');
  const types = ['--typeRoots', join(tools, '@types'), '--types', 'node', '--skipLibCheck', '--ignoreConfig'];
  await app.run([
    join(tools, '.bin/tsc'),
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'es2022',
    ...types,
    'submit.mts',
  ]);
  await app.run([process.execPath, 'submit.mjs'], {
    DATABASE_URL: postgres.url,
    GATEWAY: `127.0.0.1:${await lastingPort()}`,
  });
  const mailed: string[] = [];
  const scheduler = await Scheduler.start({
    dataDir: join(app.folder, 'data'),
    workers: { shop: { mail: ({ job }) => void mailed.push(job.text()) } },
    settings: { outbox: postgres.url },
  });
  onTestFinished(() => scheduler.drain());
  await eventually(async () => mailed.length >= 3 && (await db.query('SELECT FROM lts_submit', [])).length === 0);
  expect(mailed.toSorted()).toEqual(['drizzle committed', 'prisma committed', 'prisma row']);
});

it('a submit in a synchronous transaction of Drizzle is rolled back with it', async () => {
  const env = { GATEWAY: `127.0.0.1:${await lastingPort()}` };
  await expect(app.run([process.execPath, 'drizzle-sqlite.mjs'], env)).resolves.toBe('');
});
