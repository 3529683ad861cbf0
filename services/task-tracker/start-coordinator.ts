import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { GroupSet } from '../../shared/access/group-set.ts';
import { requireOwnRole } from '../../shared/access/own-role.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { clockFor } from '../../shared/grpc/in-process.ts';
import { openHealthSocket } from '../../shared/health-socket/health-socket.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { inNamespace } from '../../shared/namespace/names.ts';
import { reportToProbes } from '../../shared/probes/probe-reports.ts';
import type { AgentConfig } from './config.ts';
import { CoordinatedGroups } from './coordinated-groups.ts';
import { onlyWorkflows } from './run/runner-table.ts';
import { clusterWatchOf, loadZooKeeper } from './session/cluster-watch.ts';
import { TaskTracker } from './task-tracker.ts';

/** The running coordinator of the groups of `--coordinate`. */
export interface RunningCoordinator {
  /** The node id. */
  address: string;
  lines: readonly string[];
  drain(): Promise<void>;
}

/** Starts to coordinate groups. Their workflows keep all state in the store, so this needs no FailStore. */
export async function startCoordinator(config: AgentConfig, log: Logger): Promise<RunningCoordinator> {
  const { access, coordinate, dataDir, zookeeper, zookeeperTls, zookeeperLogin, cluster, namespace = '' } = config;
  const groups = new GroupSet(coordinate === 'none' ? [] : coordinate.map((each) => inNamespace(namespace, each)));
  const nodeId = `coordinator-${(config.nodeId ?? `${hostname()}-${randomBytes(4).toString('hex')}`).slice(-100)}`;
  const trackers = config.trackers.map(formatAddress);
  if (zookeeper !== undefined) await loadZooKeeper();
  const clock = clockFor(trackers);
  const { owners, close } = clusterWatchOf({ ...config, trackers }, log, clock)();
  const coordinator = { max_runs: config.maxCoordinated, other_groups: access === undefined || config.crossGroupSteps };
  const workerFor = (nodeGroup: string): TaskTracker | undefined => {
    if (!groups.has(nodeGroup)) return undefined;
    if (access !== undefined) requireOwnRole(access, 'this coordinator', 'work', nodeGroup);
    return new TaskTracker({
      // Without addresses that last, each group needs ZooKeeper itself.
      ...(trackers.length === 0 && zookeeper
        ? { zookeeper, cluster, ...(zookeeperTls && { zookeeperTls }), ...(zookeeperLogin && { zookeeperLogin }) }
        : { trackers }),
      ...(access && { access }),
      nodeGroup,
      nodeId,
      coordinator,
      runners: onlyWorkflows,
      dataDir: false,
      streamThread: false,
      graceMs: 0,
      log,
    });
  };
  const coordinated = new CoordinatedGroups({ trackers: owners, access, workerFor, log, clock });
  const socket = config.disk
    ? openHealthSocket({ dataDir, service: 'agent', state: () => ({ nodeId, address: '', ...coordinated.state }), log })
    : reportToProbes(() => coordinated.state);
  const drain = async (): Promise<void> => {
    await coordinated.drain();
    await close();
    socket.close();
  };
  return { address: nodeId, lines: [`coordinates the groups ${groups.toString()}`], drain };
}
