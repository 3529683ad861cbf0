/** A start, and the commands that migrate, beside the real JobTrackers of the previous release. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../services/embedded/index.ts';
import { newId } from '../../shared/ids.ts';
import { eventually } from '../kit/eventually.ts';
import { startPostgres } from '../kit/postgres.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { buildRelease } from './build-release.ts';
import { schemaOf, siteIn, startTracker, type StoreSite } from './old-trackers.ts';
import { Release } from './release.ts';
import { kill } from './services.ts';

type Store = 'sqlite' | 'postgres';
type RegistryKind = 'zookeeper' | 'postgres' | 'none';

const old = new Release(buildRelease('3089d245'));
const current = new Release();
let zookeeper: ZooKeeperServer;

beforeAll(async () => {
  zookeeper = await ZooKeeperServer.start();
});
afterAll(() => zookeeper.stop());

async function newSite(store: Store, registry: RegistryKind): Promise<StoreSite> {
  const options = registry === 'postgres' ? ['--registry', 'postgres'] : [];
  if (registry === 'zookeeper') options.push('--zookeeper', zookeeper.connect, '--cluster', `c${newId().slice(-12)}`);
  if (store === 'postgres') {
    const postgres = await startPostgres();
    onTestFinished(() => postgres.stop());
    options.push('--store', 'postgres', '--postgres-url', postgres.url);
  }
  return siteIn(mkdtempSync(join(tmpdir(), 'lts-old-trackers-')), ...options);
}

/** Waits until the tracker has stored a job. */
async function expectServing(tracker: ServiceProcess): Promise<void> {
  const target = await tracker.address();
  await eventually(() => old.json('job', 'submit', '--group', 'g', '--task-id', newId(), '--target', target));
}

async function startServing(release: Release, site: StoreSite, nodeId: string): Promise<ServiceProcess> {
  const tracker = startTracker(release, site, nodeId);
  await expectServing(tracker);
  return tracker;
}

/** Starts a new tracker, and returns its output when it has opened the store or has ended. */
async function outputOfStart(site: StoreSite): Promise<string> {
  const tracker = startTracker(current, site, 'new');
  await eventually(() => tracker.ended !== undefined || tracker.output.includes('store.opened'));
  return tracker.output;
}

it.each<[Store, RegistryKind, RegExp]>([
  ['sqlite', 'zookeeper', /TRACKERS_RUNNING.*old-one \(0\.25\.0\).*stop all JobTrackers/],
  ['sqlite', 'none', /STORE_LOCKED.*process \d+ holds/],
  ['postgres', 'zookeeper', /TRACKERS_RUNNING.*old-one \(0\.25\.0\).*stop all JobTrackers/],
  ['postgres', 'postgres', /TRACKERS_RUNNING.*old-one \(0\.25\.0\).*stop all JobTrackers/],
  ['postgres', 'none', /TRACKERS_RUNNING.*old-one.*stop all JobTrackers/],
])(
  'on %s with the registry %s, nothing migrates until a tracker of 0.25.0 has ended',
  async (store, registry, error) => {
    const site = await newSite(store, registry);
    const tracker = await startServing(old, site, 'old-one');
    const before = await schemaOf(site);

    expect(await outputOfStart(site)).toMatch(error);
    for (const command of [['migrate'], ['adopt', '--force']])
      expect((await current.lts('store', ...command, ...site.options)).err).toContain('TRACKERS_RUNNING');
    // Each of these migrates only one kind of store.
    const command = store === 'sqlite' ? ['acknowledge'] : ['set-registry', '--registry', registry];
    expect((await current.lts('store', ...command, ...site.options)).err).toContain('TRACKERS_RUNNING');
    expect(await schemaOf(site)).toEqual(before);
    await expectServing(tracker);

    // A tracker that was killed counts only until its registration expires.
    await kill(tracker);
    await eventually(async () => (await outputOfStart(site)).includes('store.opened'), { everyMs: 1_000 });
    expect(await schemaOf(site)).not.toEqual(before);
  },
);

it('a replica of an application is refused beside a tracker of 0.25.0', async () => {
  const site = await newSite('postgres', 'postgres');
  await startServing(old, site, 'old-one');
  const before = await schemaOf(site);
  const settings = { store: 'postgres', postgresUrl: site.options.at(-1) ?? '' } as const;
  const scheduler = Scheduler.start({ dataDir: site.folder, replicas: true, settings });
  await expect(scheduler).rejects.toMatchObject({ reason: 'TRACKERS_RUNNING' });
  expect(await schemaOf(site)).toEqual(before);
});

it.each<Store>(['sqlite', 'postgres'])(
  '%s is not migrated while ZooKeeper is away, and opens without it later',
  async (store) => {
    const site = await newSite(store, 'zookeeper');
    await (await startServing(old, site, 'old-one')).stop();
    const before = await schemaOf(site);
    await zookeeper.kill();
    const waiting = startTracker(current, site, 'new');
    await waiting.says(/is not migrated until ZooKeeper answers|store\.opened/);
    expect(await schemaOf(site)).toEqual(before);

    await zookeeper.restart();
    await expectServing(waiting);
    await waiting.stop();
    await zookeeper.kill();
    await startTracker(current, site, 'new').says('store.opened');
    await zookeeper.restart();
  },
);
