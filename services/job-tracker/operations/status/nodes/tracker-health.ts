/* Whether each tracker reaches the store and the registry, and can be reached. */
import type { TrackerHealth } from '../../../../../shared/grpc/generated/lts/v1/TrackerHealth.ts';
import type { Warning } from '../../../../../shared/problems/problem-kinds.ts';
import { isGood, type Member, type Registry } from '../../../../../shared/registry/registry.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { isUnreachable } from '../../../cluster/membership/address-check.ts';
import type { Membership } from '../../../cluster/membership/membership.ts';
import type { TrackerRow } from '../../../cluster/membership/tracker-board.ts';
import type { AssignedTracker } from '../../../cluster/assign.ts';

export interface TrackerHealthDeps {
  member: () => Member | undefined;
  view: ClusterView;
  membership: Pick<Membership, 'rowOf'>;
  registry: Pick<Registry, 'state'>;
  /** Returns the causes that trackers without the registry have reported, by node id. */
  registryFaults(): Map<string, string>;
}

export type TrackerFaults = Required<TrackerHealth>;

/** Returns the address of a tracker with the results of its probes if nobody reaches it, or else the empty text. */
export function addressFaultOf(row: TrackerRow | undefined): string {
  return row !== undefined && isUnreachable(row.unreached) ? `${row.address}: ${row.unreached?.why}` : '';
}

/** Returns the faults of the trackers in the map, of this one, and of those that have lost the registry. */
export function trackerHealth(deps: TrackerHealthDeps): TrackerFaults[] {
  const { view, membership, registry } = deps;
  const self = deps.member();
  const withoutRegistry = deps.registryFaults();
  if (self !== undefined) withoutRegistry.delete(self.nodeId);
  if (self !== undefined && !isGood(registry.state))
    withoutRegistry.set(self.nodeId, `the connection of tracker ${self.nodeId} is ${registry.state}`);
  const incarnations = new Map([
    ...Array.from(withoutRegistry.keys(), (nodeId) => [nodeId, ''] as const),
    ...[...(view.assignment?.trackers ?? []), ...(self ? [self] : [])].map(
      ({ nodeId, incarnation }) => [nodeId, incarnation] as const,
    ),
  ]);
  return Array.from(incarnations, ([nodeId, incarnation]) => ({
    node_id: nodeId,
    store_fault: membership.rowOf(incarnation)?.storeFault ?? '',
    registry_fault: withoutRegistry.get(nodeId) ?? '',
    address_fault: addressFaultOf(membership.rowOf(incarnation)),
  }));
}

/** Warns of unreachable trackers, and of other trackers without the store, which cannot report that themselves. */
export function trackerWarnings(deps: TrackerHealthDeps): Warning[] {
  const warnings = sharedAddresses(deps.view.assignment?.trackers ?? []);
  for (const { node_id: nodeId, store_fault: storeFault, address_fault: addressFault } of trackerHealth(deps)) {
    if (addressFault !== '')
      warnings.push({
        reason: 'TRACKER_UNREACHABLE',
        message: `no tracker, gateway or worker reaches tracker ${nodeId} at ${addressFault}; check its --advertise and the firewall`,
      });
    if (storeFault !== '' && nodeId !== deps.member()?.nodeId)
      warnings.push({
        reason: 'TRACKER_WITHOUT_STORE',
        message: `tracker ${nodeId} cannot use the store: ${storeFault}`,
      });
  }
  return warnings;
}

/** The probes of such trackers get an answer, but only from one of them. Which one is wrong is not known. */
function sharedAddresses(trackers: readonly AssignedTracker[]): Warning[] {
  const nodeIds = new Map<string, string[]>();
  for (const { address, nodeId } of trackers) nodeIds.getOrInsert(address, []).push(nodeId);
  return [...nodeIds]
    .filter(([, sharing]) => sharing.length > 1)
    .map(([address, sharing]) => ({
      reason: 'TRACKER_UNREACHABLE',
      message: `trackers ${sharing.join(' and ')} advertise the same address ${address}, so callers reach only one of them; give each its own --advertise`,
    }));
}
