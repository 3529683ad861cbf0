import { describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterOptions } from '../../harness/cluster/cluster.js';
import { eventually } from '../../kit/eventually.js';
import { TcpProxy } from '../../kit/tcp-proxy.js';
import { withStepElsewhere } from './cancelled-run.js';
import { expectHoldAcrossKill, startOnCluster } from './restarts.js';

/** Returns a connection to the tracker that can be cut, so that its worker is lost. */
async function proxyTo(address: string): Promise<TcpProxy> {
  const proxy = await TcpProxy.start(Number(address.split(':')[1]));
  onTestFinished(() => proxy.stop());
  return proxy;
}

it.each<ClusterOptions>([{ store: 'postgres' }, { store: 'postgres', registry: 'postgres', trackers: 2 }])(
  'a cancelled run holds its key across a kill of a tracker with %j',
  expectHoldAcrossKill,
);

describe.each(['sqlite', 'postgres'] as const)('on %s', (store) => {
  it('a cancelled run holds its key after its own worker is lost', async () => {
    const { cluster, scene } = await startOnCluster({ store, graceMs: 5_000 });
    const proxy = await proxyTo(cluster.tracker('a').address);
    await scene.startShopWorker([proxy.connect]);
    await scene.startSlowWorker();
    await scene.begin(withStepElsewhere);
    await scene.submitNext();
    await proxy.stop();
    await scene.cancel();
    await scene.untilRunIs('CANCELLED');
    await scene.startShopWorker();
    await scene.expectNextAfterStep();
  });

  it('a cancelled run frees its key when the worker of its step is lost', async () => {
    const { cluster, scene } = await startOnCluster({ store, graceMs: 5_000 });
    const proxy = await proxyTo(cluster.tracker('a').address);
    const worker = await scene.startShopWorker();
    await scene.startSlowWorker('bank', [proxy.connect]);
    await scene.begin(withStepElsewhere);
    await scene.submitNext();
    await scene.cancel();
    await worker.drain();
    await scene.startShopWorker();
    await scene.expectHeld();

    await proxy.stop();
    await eventually(() => scene.effects.includes('next job'));
    expect(scene.effects).toEqual(['step began', 'next job']);
  });
});
