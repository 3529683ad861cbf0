import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { sized } from '../../kit/sized.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

const groups = Array.from({ length: 16 }, (_, i) => `group-${i + 1}`);
/** Jobs a second of all groups together. */
const perSecond = 32;

describe('several trackers share the partitions on PostgreSQL', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  /** @param hosts worker processes, each with a worker of every group */
  async function begin(trackers: number, hosts = 1): Promise<void> {
    cluster = await Cluster.start({ trackers, store: 'postgres' });
    for (const name of ['w1', 'w2'].slice(0, hosts)) await cluster.startHost(name, groups);
    load = new Load(cluster);
    load.receive();
    let next = 0;
    load.start(perSecond, () => ({ node_group: groups[next++ % groups.length] ?? '' }));
    await worksOn(40);
  }

  /** Waits until this many more runs have ended. */
  async function worksOn(runs: number): Promise<void> {
    const before = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length >= before + runs, {
      everyMs: 50,
      what: `${runs} more runs`,
    });
  }

  /**
   * Checks that no job was refused, lost or run twice. A worker that shuts down returns tasks that it has not started,
   * which makes a second attempt; jobs that ended before have one.
   */
  async function concludeWell(workersLeaveAt = Infinity): Promise<void> {
    expect(await conclude(cluster, load)).toEqual([]);
    expect(load.failures).toEqual([]);
    const instances = await (await cluster.owner()).admin.instances();
    expect(
      instances
        .filter(({ attempt, ended_at: endedAt }) => attempt !== 1 && endedAt < workersLeaveAt)
        .map(({ instance_id: id }) => id),
    ).toEqual([]);
    const begun = cluster.witness.starts().map(({ id }) => id);
    expect(begun.length).toBe(new Set(begun).size);
    expect(load.results.size).toBe(load.acked.length);
  }

  it('evenly, also after one joins or leaves, and no job is disturbed', async () => {
    await begin(2);
    await cluster.join('c');
    await cluster.evenly();
    await worksOn(40);
    const b = cluster.tracker('b');
    expect(await b.process.stop()).toBe(0);
    await cluster.evenly(['a', 'c']);
    await worksOn(40);
    await concludeWell();
  });

  it.runIf(sized(0, 1))('while each tracker and then each worker process is restarted in turn', async () => {
    await begin(2, 2);
    for (const tracker of [...cluster.trackers]) {
      expect(await tracker.process.stop()).toBe(0);
      await cluster.evenly();
      await tracker.start();
      await cluster.evenly();
      await worksOn(40);
    }
    const workersLeaveAt = systemClock.now();
    for (const host of [...cluster.hosts]) {
      await host.stop();
      await host.start();
      await worksOn(40);
    }
    await concludeWell(workersLeaveAt);
  });

  it.runIf(sized(0, 1))('and only the partitions of a killed tracker move', async () => {
    await begin(3);
    const { owned: before } = await cluster.tracker('a').admin.cluster();
    await cluster.tracker('c').kill();
    await cluster.evenly(['a', 'b']);
    await worksOn(40);
    const { owned: after } = await cluster.tracker('a').admin.cluster();
    // The epochs are the same, so the partitions were not even taken again.
    for (const held of before) expect(after).toContainEqual(held);
    expect(await conclude(cluster, load)).toEqual([]);
    expect(load.failures).toEqual([]);
    expect(load.results.size).toBe(load.acked.length);
  });
});
