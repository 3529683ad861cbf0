import { onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { Cluster, type ClusterOptions } from '../../harness/cluster/cluster.ts';
import { CancelledRun, withNestedStep } from './cancelled-run.ts';
import { RetryingRun } from './retrying-run.ts';

async function startCluster(
  options: ClusterOptions,
): Promise<{ cluster: Cluster; client: JobClient; trackers: string[] }> {
  const cluster = await Cluster.start(options);
  onTestFinished(() => cluster.stop());
  const trackers = cluster.trackers.map(({ address }) => address);
  const client = new JobClient({ trackers, submitTimeout: 180_000 });
  onTestFinished(() => client.close());
  return { cluster, client, trackers };
}

export async function startOnCluster(options: ClusterOptions): Promise<{ cluster: Cluster; scene: CancelledRun }> {
  const { cluster, client, trackers } = await startCluster(options);
  return { cluster, scene: new CancelledRun(client, trackers) };
}

/** Cancels a run between two workers, then kills its tracker while the step is still stopping. */
export async function effectsAcrossKill(options: ClusterOptions): Promise<string[]> {
  const { cluster, scene } = await startOnCluster({ graceMs: 600_000, ...options });
  const worker = await scene.startShopWorker();
  await scene.startSlowWorker();
  await scene.begin(withNestedStep);
  await scene.submitNext();
  await worker.drain();
  await scene.cancel();
  await scene.untilRunIs('CANCELLED');

  await cluster.tracker('a').kill();
  await cluster.tracker('a').start();
  await scene.startShopWorker();
  return scene.playToEnd();
}

/** Kills the tracker of a run that waits for its retry while its part goes on. */
export async function effectsOfRetryAcrossKill(options: ClusterOptions): Promise<string[]> {
  const { cluster, client, trackers } = await startCluster({ graceMs: 600_000, ...options });
  const scene = new RetryingRun(client);
  await scene.startWorker(trackers);
  await scene.begin();
  await scene.untilBackoff();
  await scene.submitNext();

  await cluster.tracker('a').kill();
  await cluster.tracker('a').start();
  return scene.playToEnd();
}

/** The same for a run whose part has a part of its own, and is cancelled in its backoff after the kill. */
export async function effectsOfNestedPartAcrossKill(options: ClusterOptions): Promise<string[]> {
  const { cluster, client, trackers } = await startCluster({ graceMs: 600_000, ...options });
  const scene = new RetryingRun(client);
  await scene.startWorker(trackers);
  await scene.begin({ type: 'outer' });
  await scene.untilBackoff();
  const partId = await scene.partInBackoff();
  await scene.submitNext();

  await cluster.tracker('a').kill();
  await cluster.tracker('a').start();
  await scene.probe();
  await client.cancel({ node_group: 'shop', instance_id: partId });
  await scene.probe();
  return scene.playToEnd();
}
