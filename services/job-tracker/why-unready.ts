import type { Unready } from '../../shared/grpc/health.ts';
import { isGood } from '../../shared/registry/registry.ts';
import type { TrackerDeps } from './wire-tracker.ts';
import { addressFaultOf } from './operations/status/nodes/tracker-health.ts';

type Deps = Pick<TrackerDeps, 'member' | 'membership' | 'registry' | 'view' | 'ownership' | 'disk'>;

/** Returns the reason why a tracker accepts no work. A cause goes before its effects. */
export function whyUnready(deps: Deps, storeFault: string | undefined): Unready {
  const { member, membership, registry, view, ownership, disk } = deps;
  const { nodeId = '', incarnation = '' } = member() ?? {};
  const addressFault = addressFaultOf(membership.rowOf(incarnation));
  if (storeFault !== undefined) return { reason: 'it cannot use the store', detail: storeFault };
  if (disk.isLow) return { reason: 'its disk is full up to the reserve' };
  if (!isGood(registry.state))
    return { reason: 'it does not reach the registry', detail: `the connection is ${registry.state}` };
  if (membership.unprovenBecause !== undefined)
    return { reason: "it has not proved that it works on the cluster's store", detail: membership.unprovenBecause };
  if (addressFault !== '') return { reason: 'nobody reaches it at its advertised address', detail: addressFault };
  if (ownership.trouble !== undefined)
    return { reason: 'it cannot take its partitions', detail: ownership.trouble.message };
  const { trackers = [], owners = [] } = view.assignment ?? {};
  if (!trackers.some((each) => each.incarnation === incarnation))
    return { reason: 'it waits for the leader to assign partitions' };
  return owners.includes(nodeId)
    ? { reason: 'it is taking over its partitions' }
    : { reason: 'it is on stand-by: other trackers own all partitions' };
}
