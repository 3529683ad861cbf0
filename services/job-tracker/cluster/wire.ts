import type { Clock } from '../../../shared/time/clock.js';
import { ClusterView } from './cluster-view.js';
import { DrainedNodes } from './drained-nodes.js';
import { Membership } from './membership/membership.js';
import { NodeDrain } from './node-drain.js';
import type { TrackerLife, TrackerPorts } from '../tracker-ports.js';

/** The components that know the other trackers and the drained nodes. */
export interface Cluster {
  view: ClusterView;
  membership: Membership;
  drained: DrainedNodes;
  drain: NodeDrain;
}

/** What the cluster needs to know of a worker. */
interface KnownWorker {
  identity: { nodeId: string };
  session: unknown;
  polls: unknown;
}

export function wireCluster(
  ports: TrackerPorts,
  life: TrackerLife,
  clock: Clock,
  workers: () => Iterable<KnownWorker>,
): Cluster {
  const view = new ClusterView();
  const membership = new Membership(ports, {
    hasWorkers: () => [...workers()].some(({ session, polls }) => session !== undefined || polls),
    onChange: () => life.membersChanged(),
  });
  const drained = new DrainedNodes(ports.registry, clock, ports.log, ports.store.catalog);
  const drain = new NodeDrain(drained, {
    trackers: () => view.assignment?.trackers ?? [],
    workers: () => Array.from(workers(), (worker) => worker.identity.nodeId),
  });
  return { view, membership, drained, drain };
}
