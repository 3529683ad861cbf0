import { afterEach, describe, expect, it } from 'vitest';
import type { Violation } from '../../checker/check-history.ts';
import { epochOf } from '../../checker/history.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, type Tracker } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';
import { pauseAt } from './write-lock.ts';

describe('the owner is paused inside a transaction for longer than its session', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  /** Pauses the owner while it holds the write lock, until the stand-by says what it waits for. */
  async function standStill(): Promise<{ a: Tracker; b: Tracker; old: number }> {
    cluster = await Cluster.start({ trackers: 2, trackerArgs: ['--lock-wait', '1s'] });
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    await cluster.startWorker('w1', { workThreads: 16 });
    load = new Load(cluster);
    load.receive();
    load.start(200);
    await eventually(() => cluster.witness.ends().length > 100, { what: 'work goes on' });
    const old = await a.owns();
    await pauseAt(cluster, a, 'inside a transaction');
    const waits = async (): Promise<boolean> => {
      const { store, store_message: message, degraded, owned } = await b.admin.cluster();
      return store === 'LOCKED' && message.includes(`process ${a.process.pid} `) && degraded && owned.length === 0;
    };
    await eventually(waits, { everyMs: 50, what: 'the stand-by says who holds the store' });
    return { a, b, old };
  }

  /** Continues with the stand-by, and returns the violated guarantees. */
  async function finish(b: Tracker, old: number): Promise<Violation[]> {
    const now = await b.owns();
    expect(now).toBeGreaterThan(old);
    await eventually(() => cluster.witness.starts().some(({ fence }) => epochOf(fence) === now), {
      what: 'the next owner starts runs',
    });
    await eventually(async () => (await b.admin.cluster()).store === 'OK', { everyMs: 50, what: 'the store is well' });
    await cluster.allKnown();
    const violations = await conclude(cluster, load);
    expect(load.failures).toEqual([]);
    expect(load.results.size).toBe(load.acked.length);
    return violations;
  }

  it('the stand-by waits, names the owner, and takes over when that continues', async () => {
    const { a, b, old } = await standStill();
    await eventually(() => b.process.logged('store.locked').length > 0, { what: 'its log says so' });
    a.process.resume();
    expect(await finish(b, old)).toEqual([]);
    expect(await a.epoch()).toBeUndefined();
  });

  it('the stand-by waits, names the owner, and takes over when that is killed', async () => {
    const { a, b, old } = await standStill();
    await a.kill();
    expect(await finish(b, old)).toEqual([]);
  });
});
