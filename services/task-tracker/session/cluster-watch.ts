import { ClusterWatcher } from '../../../shared/discovery/cluster-watcher.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { ZooKeeperRegistry } from '../../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import type { ThreadSettings } from './messages.ts';

/** Maximum wait at shutdown for the registry, in which a worker has nothing to remove. */
const registryCloseTimeoutMs = 2_000;

type WatchSettings = Pick<
  ThreadSettings,
  'trackers' | 'access' | 'zookeeper' | 'zookeeperTls' | 'zookeeperLogin' | 'cluster'
>;

let LoadedRegistry: typeof ZooKeeperRegistry;

/** Loads the client of ZooKeeper. Call this before `clusterWatchOf` gets settings that name one. */
export async function loadZooKeeper(): Promise<void> {
  LoadedRegistry = (await import('../../../shared/registry/registries/zookeeper/zookeeper-registry.ts'))
    .ZooKeeperRegistry;
}

/** Checks the settings, and returns the function that starts to follow the trackers of the cluster. */
export function clusterWatchOf(
  { trackers, access, zookeeper, zookeeperTls: tls, zookeeperLogin: login, cluster }: WatchSettings,
  log: Logger,
  clock: Clock,
): () => { owners: ClusterWatcher; close: () => Promise<void> } {
  const registry =
    zookeeper === undefined
      ? undefined
      : new LoadedRegistry({ connect: zookeeper, tls, login, cluster, log, keepTrying: true });
  const warn = (error: unknown): void => log.warn('registry.failed', { error });
  return () => {
    registry?.start().catch(warn);
    const owners = new ClusterWatcher({
      trackers,
      log,
      access,
      clock,
      acceptsRelay: true,
      ...(registry && { registry }),
    });
    const close = async (): Promise<void> => {
      owners.close();
      if (registry) await withDeadline(registry.close(), registryCloseTimeoutMs, 'leaving ZooKeeper').catch(warn);
    };
    return { owners, close };
  };
}
