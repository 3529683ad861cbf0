import { describe, expect, it } from 'vitest';
import { sized } from '../kit/sized.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { firstSeedWith } from './settings.ts';
import { sessionMs } from './sim-registry.ts';
import type { SimTracker } from './sim-tracker.ts';
import { simulate } from './simulate.ts';
import { cutOffStore, lagReplica } from './store-faults.ts';

const holders = ({ world }: AlertFixture): string[] => world.db.tables.owners.map(({ nodeId }) => nodeId);
const leaderOf = (cluster: AlertFixture): string | undefined => cluster.ownerOf(0).parts.view.assignment?.leader.nodeId;
const epochOf = ({ world }: AlertFixture): number => world.db.tables.owners[0]?.epoch ?? 0;

it.each(Object.entries(firstSeedWith))('keeps its promises with the fault %s', async (_fault, first) => {
  for (let seed = first; seed < first + sized(1, 10); seed++)
    expect((await simulate(seed)).violations, `npm run simulate -- --seed ${seed} --verbose`).toEqual([]);
});

describe('trackers without the store', () => {
  it('one alone hands over its partitions and the lead within two session timeouts', async () => {
    const cluster = await AlertFixture.start();
    await cluster.pass(minute);
    const leader = leaderOf(cluster);
    const heal = cutOffStore(cluster.world.trackers.find(({ nodeId }) => nodeId === leader)?.running as SimTracker);
    await cluster.pass(2 * sessionMs);
    expect(holders(cluster)).not.toContain(leader);
    expect(leaderOf(cluster)).not.toBe(leader);
    heal();
    await cluster.pass(sessionMs);
    expect(holders(cluster)).toContain(leader);
    expect(cluster.world.history.violations).toEqual([]);
  });

  it('nothing moves if all lose it, although they lose and regain it seconds apart', async () => {
    const cluster = await AlertFixture.start();
    await cluster.pass(minute);
    const before = cluster.world.hub.document('assignment');
    const heals: (() => void)[] = [];
    for (const tracker of cluster.world.runningTrackers) {
      heals.push(cutOffStore(tracker));
      await cluster.pass(1_000);
    }
    await cluster.pass(minute);
    for (const heal of heals) {
      heal();
      await cluster.pass(2_500);
    }
    await cluster.pass(minute);
    expect(cluster.world.hub.document('assignment')).toEqual(before);
  });
});

describe('a rewind', () => {
  it.each([2, 9])('that loses %i s after a notice is told, and the channel goes on', async (seconds) => {
    const cluster = await (await AlertFixture.start({ storeFault: 'rewind' })).setUp();
    cluster.plans.set('default', { outcome: 'FAILED' }).set('mail', { outcome: 'FAILED' });
    await cluster.pass(minute);
    let promote: ReturnType<typeof lagReplica> | undefined;
    cluster.beforeNotice = () => void (promote ??= lagReplica(cluster.world));
    await cluster.submit({ type: 'default' });
    while (cluster.told().length === 0) await cluster.pass(500);
    await cluster.pass(seconds * 1_000);
    promote?.('pooled');
    await cluster.pass(10_000);
    await cluster.submit({ type: 'mail' });
    await cluster.pass(6 * minute);
    const told = cluster.told().flat();
    expect(told.filter((headline) => headline.includes('type mail'))).toHaveLength(1);
    expect(told.filter((headline) => headline.includes('The store went back in time'))).toHaveLength(1);
  });

  it('does not give the number of a lost attempt to the worker that still has it', async () => {
    const cluster = await AlertFixture.start({ storeFault: 'rewind', workThreads: 4 });
    cluster.plans.set('default', { durationMs: 20_000, stubborn: true });
    const [id = ''] = await cluster.submit({ type: 'default', trigger_time: cluster.world.storeWall.now() + 2_000 });
    const promote = lagReplica(cluster.world);
    await cluster.pass(5_000);
    promote('direct');
    await cluster.pass(minute);
    expect(cluster.world.db.tables.byId.get(id)?.records.map(({ outcome }) => outcome)).toEqual([
      'INTERRUPTED',
      'SUCCESS',
    ]);
    expect(cluster.world.history.violations).toEqual([]);
  });

  it('is needed before the epoch that a worker names raises any, and bounds the step', async () => {
    const cluster = await AlertFixture.start({ storeFault: 'rewind', partitions: 1 });
    const stepFor = async (epoch: number): Promise<number> => {
      const before = epochOf(cluster);
      const known = { store_id: cluster.world.db.storeId, partition: 0, epoch, rewound_at: 0 };
      cluster.ownerOf(0).parts.rewinds.claimed('group-1', [known]);
      await cluster.pass(10_000);
      return epochOf(cluster) - before;
    };
    const promote = lagReplica(cluster.world);
    expect(await stepFor(30_000)).toBe(0);
    promote('direct');
    await cluster.pass(10_000);
    expect(await stepFor(2_000_000)).toBe(0);
    await stepFor(30_000);
    expect(epochOf(cluster)).toBeGreaterThan(30_000);
    expect(await stepFor(60_000)).toBe(0);
  });
});

describe('a switchover without synchronous replication that loses nothing', () => {
  /** Returns the problems, and the outcomes of a run with shards that is under way. */
  async function switchOver(killsHolder: boolean): Promise<unknown[]> {
    const cluster = await AlertFixture.start({ storeFault: 'rewind', workThreads: 4 });
    cluster.plans.set('default', { durationMs: 40_000 });
    const [id = ''] = await cluster.submit({
      type: 'default',
      sharding: { count: 2 },
    });
    await cluster.pass(3_000);
    lagReplica(cluster.world)('direct');
    if (killsHolder) cluster.kill(cluster.siteOf(1));
    await cluster.pass(2 * minute);
    return [
      cluster.problems().map(({ kind }) => kind),
      cluster.world.db.tables.byId.get(id)?.records.map(({ outcome }) => outcome),
    ];
  }

  it('disturbs nothing, since each tracker finds its last write', async () => {
    expect(await switchOver(false)).toEqual([[], ['SUCCESS']]);
  });

  it('counts as a rewind if a tracker has died with the server', async () => {
    expect(await switchOver(true)).toEqual([['STORE_REWOUND'], ['INTERRUPTED', 'SUCCESS']]);
  });
});
