// `npm run demo -- --cluster`: a failover and an outage of a whole cluster of real processes.
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { findPart, howToGet, systemParts } from '../../kit/system-parts.ts';
import { Scenes, slotsPerWorker } from './scenes.ts';
import { say, showCallsToTry } from './show.ts';

/** Returns whether the servers are installed, and says how to get those that are not. */
function hasServers(): boolean {
  const missing = (['java', 'zookeeper', 'postgres'] as const).filter((name) => findPart(name) === undefined);
  for (const name of missing) say(`The cluster needs ${systemParts[name].title}: ${howToGet(name)}`);
  return missing.length === 0;
}

async function play(cluster: Cluster, gateway: string): Promise<void> {
  const runners = fileURLToPath(new URL('runners.js', import.meta.url));
  await Promise.all(
    ['worker-1', 'worker-2'].map((name) => cluster.startWorker(name, { runners, workThreads: slotsPerWorker })),
  );
  await cluster.workersConnected(2);
  say(`  ZooKeeper ${cluster.registry}, PostgreSQL ${cluster.postgres?.url}, JobClient ${gateway}`);
  const scenes = new Scenes(cluster, gateway);
  try {
    await scenes.election();
    await scenes.queues();
    await scenes.failover();
    await scenes.outage();
    await scenes.recovery();
    await scenes.verdict();
  } finally {
    await scenes.close();
  }
}

/**
 * Runs the demo with all data in a folder. Returns false if a server is not installed.
 *
 * @param keepUntil with `--keep`, resolves when the user ends the cluster
 */
export async function demonstrateCluster(folder: string, keepUntil?: () => Promise<void>): Promise<boolean> {
  if (!hasServers()) return false;
  // The user's own settings must not reach these services.
  for (const name of Object.keys(process.env)) if (name.startsWith('LTS_')) delete process.env[name];
  process.env['TMPDIR'] = folder;
  // Under root, PostgreSQL runs as another user.
  chmodSync(folder, 0o711);
  say('Starting ZooKeeper, PostgreSQL, two JobTrackers, a JobClient and two TaskTrackers …');
  // With four partitions, the first leader also owns the group of the jobs.
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', partitions: 4, graceMs: 60_000 });
  const options = ['--zookeeper', cluster.registry ?? '', '--data-dir', join(folder, 'job-client')];
  const gateway = new ServiceProcess(['job-client', '--listen', '127.0.0.1:0', ...options]);
  try {
    await play(cluster, await gateway.address());
    if (keepUntil !== undefined) {
      const ended = keepUntil();
      showCallsToTry(await gateway.address());
      for (const tracker of cluster.trackers) say(`JobTracker ${tracker.name} is process ${tracker.process.pid}.`);
      say('The cluster keeps running. Ctrl+C stops it and deletes its data.');
      await ended;
    }
    return true;
  } finally {
    gateway.kill();
    await gateway.exited();
    await cluster.stop();
  }
}
