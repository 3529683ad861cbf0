import type { Clock } from '../../../shared/time/clock.ts';
import { ClusterView } from './cluster-view.ts';
import { DrainedNodes } from './drained-nodes.ts';
import { Membership } from './membership/membership.ts';
import { NodeDrain } from './node-drain.ts';
import type { TrackerLife, TrackerPorts } from '../tracker-ports.ts';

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
  group: string;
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
    workers: () => Array.from(workers(), ({ identity, group }) => ({ nodeId: identity.nodeId, group })),
  });
  return { view, membership, drained, drain };
}
