import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Cluster, ClusterOptions } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { heldUntilStepEnds, withStepElsewhere } from './cancelled-run.ts';
import {
  effectsAcrossKill,
  effectsOfNestedPartAcrossKill,
  effectsOfRetryAcrossKill,
  startOnCluster,
} from './restarts.ts';
import { heldUntilPartEnds } from './retrying-run.ts';

const runners = fileURLToPath(new URL('endless-runner.js', import.meta.url));

function startWorkerProcess(cluster: Cluster, group: string): ServiceProcess {
  const words = `task-tracker --group ${group} --stop-wait 1h --trackers ${cluster.tracker('a').address}`.split(' ');
  const worker = new ServiceProcess([...words, '--runners', runners, '--data-dir', join(cluster.folder, group)]);
  onTestFinished(() => worker.kill());
  return worker;
}

it.each<ClusterOptions>([{ store: 'postgres' }, { store: 'postgres', registry: 'postgres', trackers: 2 }])(
  'a cancelled run holds its key across a kill of a tracker with %j',
  async (options) => {
    expect(await effectsAcrossKill(options)).toEqual(heldUntilStepEnds);
  },
);

it.each<ClusterOptions>([{ store: 'postgres' }, { store: 'postgres', registry: 'postgres', trackers: 2 }])(
  'a run that waits for its retry holds its key for its part across a kill of a tracker with %j',
  async (options) => {
    expect(await effectsOfRetryAcrossKill(options)).toEqual(heldUntilPartEnds);
  },
);

describe.each(['sqlite', 'postgres'] as const)('on %s', (store) => {
  it('a run that waits for its retry holds its key for the part of its cancelled part', async () => {
    expect(await effectsOfNestedPartAcrossKill({ store })).toEqual(heldUntilPartEnds);
  });

  it('a cancelled run holds its key after its own worker is lost', async () => {
    const { cluster, scene } = await startOnCluster({ store, graceMs: 5_000 });
    const worker = startWorkerProcess(cluster, 'shop');
    await scene.startSlowWorker();
    await scene.begin(withStepElsewhere);
    await scene.submitNext();
    worker.kill();
    await worker.exited();
    await scene.cancel();
    await scene.untilRunIs('CANCELLED');
    await scene.startShopWorker();
    expect(await scene.playToEnd()).toEqual(heldUntilStepEnds);
  });

  it('a cancelled run frees its key when the worker of its step is lost', async () => {
    const { cluster, scene } = await startOnCluster({ store, graceMs: 5_000 });
    const worker = await scene.startShopWorker();
    const bank = startWorkerProcess(cluster, 'bank');
    const began = bank.says('step began').then(() => scene.effects.push('step began'));
    await Promise.all([began, scene.begin(withStepElsewhere)]);
    await scene.submitNext();
    await scene.cancel();
    await worker.drain();
    await scene.startShopWorker();
    await scene.probe();

    bank.kill();
    await eventually(() => scene.effects.includes('next job'));
    expect(scene.effects).toEqual(['step began', 'next job waits for the run', 'next job']);
  });
});
