import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { version } from '../../../../shared/version.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import {
  type FunctionSet,
  functionSet,
  own,
  prefixOf,
} from '../../../../services/job-tracker/store/postgres/function-sets.ts';
import { type Migration, migrations, readMigrations } from '../../../../services/job-tracker/store/postgres/migrate.ts';
import { PostgresTools } from '../../../../services/job-tracker/store/postgres/postgres-tools.ts';
import { eventually } from '../../../kit/eventually.ts';
import { releases, storeOf } from '../../../upgrade/fixtures.ts';
import { functionsOf, schemaOf } from './schema.ts';
import { admit, OpenStore, owner } from '../fixture.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';
import { StoreProcess } from '../process.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

/** Migrations of a next release, which adds a column and an index, and will drop a column later. */
function nextRelease(): Migration[] {
  const folder = mkdtempSync(join(tmpdir(), 'lts-migrations-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const number = (ahead: number): string => String((migrations.at(-1)?.version ?? 0) + ahead).padStart(4, '0');
  writeFileSync(
    join(folder, `${number(1)}_add.sql`),
    'ALTER TABLE lts.live ADD COLUMN extra int;\nALTER TABLE lts.instance ADD COLUMN extra int;\nCREATE INDEX live_extra ON lts.live (extra) WHERE extra IS NOT NULL;\n',
  );
  writeFileSync(
    join(folder, `${number(2)}_drop.sql`),
    '-- contracting: only the release before last reads it\nALTER TABLE lts.worker DROP COLUMN used_at;\n',
  );
  return [...migrations, ...readMigrations(folder)];
}

/** Identity of the stores in the fixtures. */
const ofRelease = { cluster: 'default', partitions: 64, requireSyncReplica: false };

/** The next release sends a further field with the end of an attempt, and changes a shared function. */
const nextFunctions: FunctionSet = {
  release: '1000.0.0',
  ownSql: functionSet.ownSql.replace('own.attempt_end AS (', 'own.attempt_end AS (extra text,'),
  sharedSql: functionSet.sharedSql.replace('has moved to another server', 'is on another server'),
};

async function columnsOfType(fixture: PostgresFixture, type: string): Promise<string[]> {
  const text = 'SELECT attname AS name FROM pg_attribute WHERE attrelid = $1::regclass';
  return (await fixture.sql<{ name: string }>(text, [type])).map(({ name }) => name);
}

it('changes to the next schema while a tracker of this release works: nothing fails, nothing is lost', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  const list = nextRelease();
  const columns = (table: string): Promise<{ name: string }[]> =>
    fixture.sql(
      'SELECT column_name AS name FROM information_schema.columns WHERE table_schema = $1 AND table_name = $2',
      ['lts', table],
    );

  const old = new StoreProcess('loop', fixture.url);
  onTestFinished(() => old.kill());
  await old.said(20);
  const next = fixture.connect({ migrations: list, functions: nextFunctions });
  await next.open();
  expect((await columns('live')).map(({ name }) => name)).toContain('extra');
  expect(await columnsOfType(fixture, `${prefixOf(nextFunctions)}attempt_end`)).toContain('extra');
  expect(await columnsOfType(fixture, `${own}attempt_end`)).not.toContain('extra');
  const atRoll = old.acked.length;
  await old.said(atRoll + 20);
  expect(old.ended).toBe(false);
  // The contracting migration waits, however often the new release starts.
  expect((await columns('worker')).map(({ name }) => name)).toContain('used_at');

  // The old tracker shuts down, and the new one has all its data.
  await old.kill();
  const stored = new Set((await fixture.sql<{ id: string }>('SELECT id FROM lts.instance')).map(({ id }) => id));
  const acked = old.acked.flatMap(({ admitted }) => admitted);
  expect(acked.length).toBeGreaterThan(0);
  expect(acked.filter((id) => !stored.has(id))).toEqual([]);
  const open = await OpenStore.of(next, { ...owner, nodeId: 'next' });
  expect(await open.one(admit({ taskId: 'after the roll' }))).toMatchObject({ result: 'accepted' });

  // An older release refuses to start on the unknown schema.
  await expect(fixture.connect().open()).rejects.toMatchObject({ reason: 'STORE_NEWER' });

  const wanted = { cluster: 'test', partitions: 4, requireSyncReplica: false, migrations: list };
  expect(await new PostgresTools(fixture.url, false, wanted, systemClock).migrate()).toEqual([list.at(-1)?.name]);
  expect((await columns('worker')).map(({ name }) => name)).not.toContain('used_at');
});

it('locks no table for a change of the schema while a commit is running', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  await fixture.connect().open();
  const commit = new pg.Client({ connectionString: fixture.url });
  await commit.connect();
  onTestFinished(() => commit.end());
  await commit.query('BEGIN; SELECT FROM lts.ownership FOR UPDATE; LOCK TABLE lts.instance IN ROW EXCLUSIVE MODE');
  const next = fixture.connect({ migrations: nextRelease() });
  const opened = eventually(() => next.open(), { what: 'the new release has migrated the store' });
  await eventually(async () => (await fixture.sql('SELECT FROM pg_locks WHERE NOT granted')).length > 0, {
    what: 'the new release waits',
  });
  await commit.query('LOCK TABLE lts.live IN ROW EXCLUSIVE MODE NOWAIT; COMMIT');
  expect(await opened).toMatchObject({ cluster: 'test', partitions: 4 });
});

it('repeats a change of the schema after a deadlock with another transaction', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  await fixture.connect().open();
  const commit = new pg.Client({ connectionString: fixture.url });
  await commit.connect();
  await commit.query('BEGIN; LOCK TABLE lts.instance IN ROW EXCLUSIVE MODE');
  const opened = fixture.connect({ migrations: nextRelease() }).open();
  const waits = async (): Promise<boolean> =>
    (await fixture.sql("SELECT 1 FROM pg_locks WHERE relation = 'lts.instance'::regclass AND NOT granted")).length > 0;
  await eventually(waits, { what: 'the new release waits for a table' });
  // The migration has waited longer, so the server ends it in the deadlock.
  await commit.query('LOCK TABLE lts.live IN ROW EXCLUSIVE MODE');
  await commit.query('COMMIT');
  expect(await opened).toMatchObject({ cluster: 'test', partitions: 4 });
  await commit.end();
});

it('can delete from every table under a publication of all tables', async () => {
  const fixture = await server.prepared();
  onTestFinished(() => fixture.destroy());
  await fixture.expect(Date.now(), Date.now() + 60_000);
  await fixture.sql('CREATE PUBLICATION capture FOR ALL TABLES');
  const tables = await fixture.sql<{ name: string }>(
    `SELECT tablename AS name FROM pg_tables WHERE schemaname = 'lts'`,
  );
  expect(tables.length).toBeGreaterThan(30);
  await fixture.sql(tables.map(({ name }) => `DELETE FROM lts.${name} WHERE ctid = '(0,0)';`).join('\n'));
});

it('has the schema of schema.txt in a new store and in those of former releases', async () => {
  const fresh = await server.prepared();
  onTestFinished(() => fresh.destroy());
  const schema = await schemaOf(fresh);
  await expect(schema).toMatchFileSnapshot(join(packageRoot, 'services/job-tracker/store/postgres/schema.txt'));
  for (const release of releases) {
    const upgraded = await server.fixture();
    onTestFinished(() => upgraded.destroy());
    await upgraded.sql(storeOf(release));
    // Runs the contracting migrations, too.
    await new PostgresTools(upgraded.url, false, ofRelease, systemClock).migrate();
    expect(await schemaOf(upgraded)).toBe(schema);
    expect(await functionsOf(upgraded)).toEqual(await functionsOf(fresh));
  }
  // With all functions present, the server checks the names in each of them.
  await fresh.sql(
    `DO $$ DECLARE f oid; BEGIN FOR f IN SELECT oid FROM pg_proc WHERE pronamespace = 'lts'::regnamespace LOOP EXECUTE pg_get_functiondef(f); END LOOP; END $$`,
  );
});

it('keeps the shared functions of the newest release when an older tracker restarts', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  const open = async (functions = functionSet): Promise<unknown> => {
    await fixture.connect({ functions }).open();
    const [stored] = await fixture.sql<{ of: string }>(
      "SELECT release AS of, prosrc LIKE '%is on another server%' AS changed, t.xmin::text FROM lts.function_texts t, pg_proc WHERE proname = 'mark_write'",
    );
    return stored;
  };
  const first = await open();
  expect(first).toMatchObject({ of: version, changed: false });
  expect(await open()).toEqual(first);
  // Two trackers start at the same time.
  await Promise.all([fixture.connect({ functions: nextFunctions }).open(), open(nextFunctions)]);
  const changed = await open();
  expect(changed).toMatchObject({ of: nextFunctions.release, changed: true });
  // A release replaces the functions of its preview.
  const preview = { ...functionSet, release: `${nextFunctions.release}-rc.1` };
  expect(await open(preview)).toMatchObject({ of: preview.release, changed: false });
  expect(await open(nextFunctions)).toMatchObject({ of: nextFunctions.release, changed: true });
});

it('keeps the function sets of a release and of the one before it, and drops older ones with their types', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  const setOf = (release: string): FunctionSet => ({
    ...functionSet,
    release,
    ownSql: `-- ${release}\n${functionSet.ownSql}`,
  });
  const prefixes = (...versions: string[]): string[] => versions.map((each) => prefixOf(setOf(each))).toSorted();
  /** Opens the store as a release, and returns the prefixes of which it has any function or type. */
  const open = async (release: string): Promise<string[]> => {
    await fixture.connect({ functions: setOf(release) }).open();
    const rows = await fixture.sql<{ prefix: string | null }>(
      `SELECT DISTINCT 'lts.' || substring(name FROM '^r\\d+_\\d+_[0-9a-f]+_') AS prefix
       FROM (SELECT proname AS name FROM pg_proc UNION SELECT typname FROM pg_type) names`,
    );
    return rows.flatMap(({ prefix }) => prefix ?? []).toSorted();
  };
  expect(await open('7.9.0')).toEqual(prefixes('7.9.0'));
  expect(await open('7.10.0')).toEqual(prefixes('7.9.0', '7.10.0'));
  expect(await open('7.10.1')).toEqual(prefixes('7.9.0', '7.10.0', '7.10.1'));
  // An older tracker that restarts leaves the newer sets alone.
  expect(await open('7.9.0')).toEqual(prefixes('7.9.0', '7.10.0', '7.10.1'));
  expect(await open('8.0.0')).toEqual(prefixes('7.10.0', '7.10.1', '8.0.0'));
});

it('changes the schema once when several trackers start together, and not at all when a file fails', async () => {
  const fixture = await server.fixture();
  onTestFinished(() => fixture.destroy());
  const list = nextRelease().slice(0, -1);
  const ids = await Promise.all([1, 2, 3].map(() => fixture.connect({ migrations: list }).open()));
  expect(new Set(ids.map(({ storeId }) => storeId)).size).toBe(1);
  const broken: Migration[] = [
    ...list,
    {
      version: list.length + 1,
      name: 'broken.sql',
      sql: 'CREATE TABLE lts.half (a int); SELECT 1 / 0;',
      contracting: false,
    },
  ];
  await expect(fixture.connect({ migrations: broken }).open()).rejects.toMatchObject({
    message: expect.stringContaining('division by zero'),
  });
  expect(await fixture.sql("SELECT to_regclass('lts.half') AS half")).toEqual([{ half: null }]);
  expect(await fixture.connect({ migrations: list }).open()).toEqual(ids[0]);
});
