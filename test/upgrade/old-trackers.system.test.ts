/** The stores are those of real releases. old-trackers.long.test.ts also runs their JobTrackers. */
import pg from 'pg';
import { expect, it } from 'vitest';
import { migrations } from '../../services/job-tracker/store/postgres/migrate.ts';
import { oldestTracker } from '../../services/job-tracker/store/oldest-tracker.ts';
import { latestVersion } from '../../services/job-tracker/store/sqlite/migrate.ts';
import { newId } from '../../shared/ids.ts';
import { encodeMember } from '../../shared/registry/member-codec.ts';
import { version } from '../../shared/version.ts';
import { eventually } from '../kit/eventually.ts';
import { type Ended, lts } from '../kit/lts.ts';
import { releases, unpack } from './fixtures.ts';
import { query, schemaOf, siteIn, startTracker, type StoreSite } from './old-trackers.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';

const current = new Release();

async function storeOf(release: string, store: 'sqlite' | 'postgres', ...options: string[]): Promise<StoreSite> {
  const { folder } = unpack(release, store);
  return siteIn(folder, ...(await restored(store, folder)), ...options);
}

/** Registers a JobTracker in the registry of PostgreSQL for an hour. */
async function register(site: StoreSite, nodeId: string, release: string): Promise<void> {
  const incarnation = newId();
  const member = encodeMember({
    kind: 'job-tracker',
    nodeId,
    incarnation,
    nodeGroup: '',
    address: '127.0.0.1:1',
    version: release,
    startedAt: 0,
  });
  await query(site, `UPDATE lts.meta SET registry = 'postgres'`);
  await query(site, `INSERT INTO lts.registry_session VALUES ($1, 1, '1 hour', now(), now())`, [incarnation]);
  await query(
    site,
    `INSERT INTO lts.registry_entry (session, key, list, data) VALUES ($1, 1, 'members/job-tracker', $2)`,
    [incarnation, member.toString()],
  );
}

it('a JobTracker migrates nothing until the registration of one of 0.25.0 has expired', async () => {
  const site = await storeOf('3089d245', 'postgres', '--registry', 'postgres');
  await register(site, 'too-old', '0.25.0');
  await register(site, 'new-enough', oldestTracker.version);
  const before = await schemaOf(site);

  const refused = startTracker(current, site, 'new');
  await refused.says(/TRACKERS_RUNNING|store\.opened/);
  expect(refused.output).not.toContain('store.opened');
  await refused.exited();
  expect(refused.output).toMatch(/too-old \(0\.25\.0\).*stop all JobTrackers/);
  expect(refused.output).not.toContain('new-enough (');
  expect(await schemaOf(site)).toEqual(before);

  await query(
    site,
    `UPDATE lts.registry_session SET renewed_at = now() - interval '2 hours'
     WHERE session IN (SELECT session FROM lts.registry_entry WHERE data LIKE '%too-old%')`,
  );
  await startTracker(current, site, 'new').address();
  expect(await schemaOf(site)).not.toEqual(before);
});

it('only this release writes the schemas of oldestTracker, since only a migration looks for old JobTrackers', async () => {
  const newest = releases.at(-1) ?? '';
  const [sqlite] = await schemaOf(await storeOf(newest, 'sqlite'));
  const [postgres] = await schemaOf(await storeOf(newest, 'postgres'));
  expect(oldestTracker.version).toBe(version);
  expect(sqlite).toEqual({ version: oldestTracker.sqliteSchema - 1 });
  expect(postgres).toEqual({ version: oldestTracker.postgresSchema - 1 });
  expect(latestVersion()).toBeGreaterThanOrEqual(oldestTracker.sqliteSchema);
  expect(migrations.at(-1)?.version).toBeGreaterThanOrEqual(oldestTracker.postgresSchema);
});

it('a command without the address of ZooKeeper migrates nothing while an old JobTracker holds a partition', async () => {
  const site = await storeOf('3089d245', 'postgres');
  await query(site, `UPDATE lts.meta SET registry = 'zookeeper'`);
  await query(site, `UPDATE lts.ownership SET node_id = 'too-old', incarnation = 'first' WHERE part = 0`);
  const url = site.options[site.options.indexOf('--postgres-url') + 1] ?? '';
  const tracker = new pg.Client({ connectionString: url, application_name: 'lts/commit/1' });
  await tracker.connect();
  // The statement keeps its session active, as the reads of a running JobTracker do.
  const reading = setInterval(() => void tracker.query('SELECT 1'), 200);
  const migrate = (): Promise<Ended> => lts(['store', 'migrate', '--store', 'postgres', '--postgres-url', url]);
  const before = await schemaOf(site);
  const refused = await migrate().finally(() => clearInterval(reading));
  await tracker.end();
  expect(refused.err).toMatch(/older than 0\.26\.0 are running: too-old/);
  expect(await schemaOf(site)).toEqual(before);

  await eventually(async () => (await migrate()).code === 0, { everyMs: 500 });
  expect(await schemaOf(site)).not.toEqual(before);
});
