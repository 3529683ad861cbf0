import { describe, expect, it } from 'vitest';
import { clusterStatus } from '../../services/job-tracker/operations/status/cluster-status.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { firstSeedWithWrongTrackers } from './settings.ts';
import type { SimTracker } from './sim-tracker.ts';
import { simulate } from './simulate.ts';
import { cutOffStore } from './store-faults.ts';
import { adoptOwnStore, copyOfStore, mistypedAddress, startWrongTracker } from './wrong-trackers.ts';

const holders = ({ world }: AlertFixture): string[] => world.db.tables.owners.map(({ nodeId }) => nodeId);
const epochs = ({ world }: AlertFixture): number[] => world.db.tables.owners.map(({ epoch }) => epoch);
const kinds = (cluster: AlertFixture): string[] => cluster.problems().map(({ kind }) => kind);

/** Blocks the calls between a tracker and these hosts. Returns a function that ends the blocks. */
function block({ world }: AlertFixture, nodeId: string, hosts: readonly string[]): () => void {
  const ends = hosts.map((host) => world.network.links.block(host, nodeId));
  return () => ends.forEach((end) => end());
}

it('keeps its promises while wrong trackers come and go', async () => {
  for (let seed = firstSeedWithWrongTrackers; seed < firstSeedWithWrongTrackers + sized(2, 10); seed++)
    expect((await simulate(seed)).violations, `npm run simulate -- --seed ${seed} --verbose`).toEqual([]);
});

describe('a tracker on a copy of the store', () => {
  it('is refused before it is in the map, and one on the store itself joins', async () => {
    const cluster = await AlertFixture.start();
    const before = cluster.world.hub.document('assignment');
    const stranger = startWrongTracker(cluster.world, { db: copyOfStore(cluster.world) });
    await cluster.pass(10_000);
    expect(stranger.failure?.reason).toBe('STORE_FOREIGN');
    expect(cluster.world.hub.document('assignment')).toEqual(before);
    startWrongTracker(cluster.world, {});
    await cluster.pass(10_000);
    expect(holders(cluster)).toContain('tracker-4');
  });

  it('waits while the owners lack their store, and takes nothing from them', async () => {
    const cluster = await AlertFixture.start();
    const before = cluster.world.hub.document('assignment');
    const db = copyOfStore(cluster.world);
    const heals = cluster.world.runningTrackers.map(cutOffStore);
    const stranger = startWrongTracker(cluster.world, { db });
    await cluster.pass(2 * minute);
    expect([stranger.failure, stranger.tracker.unready.reason]).toEqual([undefined, expect.stringContaining('proved')]);
    for (const heal of heals) heal();
    await cluster.pass(minute);
    expect(stranger.failure?.reason).toBe('STORE_FOREIGN');
    expect(cluster.world.hub.document('assignment')).toEqual(before);
  });

  it('passes as a replica while the owners lack that database, and ends when they have theirs back', async () => {
    const cluster = await AlertFixture.start();
    const db = copyOfStore(cluster.world);
    const reached = { origin: 'one', number: 1, database: 'lts' };
    const timelines = { reached: () => reached, learn: () => undefined, keep: () => undefined };
    const heals = cluster.world.runningTrackers.map(cutOffStore);
    const stranger = startWrongTracker(cluster.world, { db });
    for (const { parts } of [stranger, ...cluster.world.runningTrackers])
      Object.assign(parts.store.continuity ?? {}, { timelines });
    await cluster.pass(minute);
    expect(stranger.parts.groups.partitions.size).toBeGreaterThan(0);
    for (const heal of heals) heal();
    await cluster.pass(minute);
    expect(stranger.failure?.reason).toBe('STORE_FOREIGN');
    expect(holders(cluster)).not.toContain('');
  });

  it('is refused after an adoption of the store, even if it starts first', async () => {
    const cluster = await AlertFixture.start();
    const { world } = cluster;
    const db = copyOfStore(world);
    for (const site of world.trackers) cluster.kill(site, 2 * minute);
    await cluster.pass(minute);
    await cluster.answer(adoptOwnStore(world));
    const stranger = startWrongTracker(world, { db });
    await cluster.pass(2 * minute);
    expect(stranger.failure?.reason).toBe('STORE_FOREIGN');
    expect(new Set(holders(cluster))).toEqual(new Set(['tracker-1', 'tracker-2', 'tracker-3']));
  });

  it('passes by the id while the owners are not registered, and ends when they are back', async () => {
    const cluster = await AlertFixture.start();
    const heals = cluster.world.runningTrackers.map(({ registry }) => registry.cut());
    await cluster.pass(20_000);
    const stranger = startWrongTracker(cluster.world, { db: copyOfStore(cluster.world) });
    await cluster.pass(20_000);
    expect(stranger.failure).toBeUndefined();
    for (const heal of heals) heal();
    await cluster.pass(minute);
    expect(stranger.failure?.reason).toBe('STORE_FOREIGN');
    expect(new Set(holders(cluster))).toEqual(new Set(['tracker-1', 'tracker-2', 'tracker-3']));
    expect(cluster.world.history.violations).toEqual([]);
  });
});

describe('a tracker that nobody reaches', () => {
  it('gets no partition when it joins, and is named with its address', async () => {
    const cluster = await AlertFixture.start();
    const before = epochs(cluster);
    startWrongTracker(cluster.world, { advertised: mistypedAddress });
    await cluster.pass(minute);
    expect(epochs(cluster)).toEqual(before);
    const problem = cluster.problems().find(({ kind }) => kind === 'TRACKER_UNREACHABLE');
    expect(problem?.cause).toMatch(/tracker-4 at 10\.0\.9\.9:7401: from tracker-\d, the connection is refused/);
  });

  it('gives up its partitions also as the leader, and gets them back', async () => {
    const cluster = await AlertFixture.start();
    const { world } = cluster;
    const leader = cluster.ownerOf(0).parts.view.assignment?.leader.nodeId ?? '';
    const heal = block(cluster, leader, [...world.trackers.map(({ nodeId }) => nodeId), ...world.callers]);
    await cluster.pass(minute);
    expect(holders(cluster)).not.toContain(leader);
    heal();
    await cluster.pass(minute);
    expect(holders(cluster)).toContain(leader);
    expect(kinds(cluster)).toEqual([]);
  });

  it('keeps them behind a firewall that only trackers meet, while a worker is connected', async () => {
    const cluster = await AlertFixture.start();
    const owner = cluster.siteOf(cluster.ownerOf(0).parts.groups.partitionOf('group-1')).nodeId;
    const before = epochs(cluster);
    block(cluster, owner, ['tracker-1', 'tracker-2', 'tracker-3']);
    await cluster.pass(2 * minute);
    expect([epochs(cluster), kinds(cluster)]).toEqual([before, []]);
  });

  it('keeps them if no tracker reaches another', async () => {
    const cluster = await AlertFixture.start();
    const before = epochs(cluster);
    const trackers = cluster.world.trackers.map(({ nodeId }) => nodeId);
    for (const nodeId of trackers) block(cluster, nodeId, trackers);
    await cluster.pass(2 * minute);
    expect(epochs(cluster)).toEqual(before);
  });

  it('takes all partitions when it is the last tracker', async () => {
    const cluster = await AlertFixture.start();
    startWrongTracker(cluster.world, { advertised: mistypedAddress });
    await cluster.pass(20_000);
    for (const site of cluster.world.trackers) cluster.kill(site, 10 * minute);
    await cluster.pass(minute);
    expect(new Set(holders(cluster))).toEqual(new Set(['tracker-4']));
  });

  it('may advertise the address of another, which the problem list says', async () => {
    const cluster = await AlertFixture.start();
    startWrongTracker(cluster.world, { advertised: '10.0.0.2:7401' });
    await cluster.pass(minute);
    const problem = cluster
      .problems(cluster.world.runningTrackers[0])
      .find(({ kind }) => kind === 'TRACKER_UNREACHABLE');
    expect(problem?.cause).toContain('trackers tracker-2 and tracker-4 advertise the same address 10.0.0.2:7401');
  });

  it('is not one that stands still for five seconds', async () => {
    const cluster = await AlertFixture.start({ groups: 1 });
    const before = epochs(cluster);
    for (const { process } of cluster.world.runningTrackers) {
      cluster.world.scheduler.pause(process);
      await cluster.pass(5_000);
      cluster.world.scheduler.resume(process);
      await cluster.pass(15_000);
    }
    expect(epochs(cluster)).toEqual(before);
  });
});

it('the status names a tracker that has lost the registry', async () => {
  const cluster = await AlertFixture.start();
  const [lost, asked] = cluster.world.runningTrackers as [SimTracker, SimTracker];
  const faults = async (): Promise<unknown[]> => {
    const { degraded, tracker_health: health = [] } = await cluster.answer(clusterStatus(asked.parts));
    return [degraded, ...health.flatMap(({ registry_fault: fault }) => fault || [])];
  };
  expect(await faults()).toEqual([false]);
  const heal = lost.registry.cut();
  await cluster.pass(minute);
  expect(await faults()).toEqual([true, expect.stringContaining('tracker-1')]);
  heal();
  await cluster.pass(minute);
  expect(await faults()).toEqual([false]);
});
