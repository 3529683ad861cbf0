// System parts: java, zookeeper.
import { afterEach, describe, expect, it } from 'vitest';
import { epochOf } from '../../checker/history.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

describe('the owner is killed under load', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  it('the stand-by takes over, and nothing is lost', async () => {
    cluster = await Cluster.start({ trackers: 2 });
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    await cluster.startWorker('w1', { workThreads: 16 });
    load = new Load(cluster);
    load.receive();
    const before = await a.owns();
    load.start(200);
    await eventually(() => cluster.witness.ends().length > 200, { what: 'work goes on' });

    await a.kill();
    await eventually(() => cluster.witness.starts().some(({ fence }) => epochOf(fence) > before), {
      everyMs: 50,
      what: 'a run of the next owner',
    });
    expect(await b.owns()).toBeGreaterThan(before);

    const ran = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length > ran + 400, {
      what: 'work goes on at the next owner',
    });
    // The killed tracker returns as the stand-by.
    await a.start();
    await cluster.allKnown();
    expect(await conclude(cluster, load)).toEqual([]);
    expect(load.failures).toEqual([]);
    expect(await a.epoch()).toBeUndefined();
    expect(load.results.size).toBe(load.acked.length);
  });
});
