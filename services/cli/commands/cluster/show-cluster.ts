import { folderWarnings } from '../../../../shared/access/access-warnings.ts';
import type { GetClusterResponse__Output } from '../../../../shared/grpc/generated/lts/v1/GetClusterResponse.ts';
import { formatRanges } from '../../../../shared/ranges.ts';
import { tzdataDiffers } from '../../../../shared/schedule/tzdata.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { formatRows } from '../../output/columns.ts';
import { formatRecord, formatTime } from '../../output/output.ts';

type Cluster = GetClusterResponse__Output;

/** lts cluster: shows the trackers, the owners of partitions, and warnings. */
export const showCluster: ClientHandler<object> = async ({ target, output }) => {
  const cluster = await target.call('AdminService/GetCluster', {});
  output.data(cluster, () =>
    [describeCluster(cluster), formatRows(trackerRows(cluster)), ...drainedNodes(cluster)].join('\n\n'),
  );
  const apart = tzdataDiffers(cluster.tzdata.map(({ node_id, version }) => [node_id, version]));
  if (apart !== undefined) output.message(apart);
  if (target.access !== undefined)
    for (const { message } of folderWarnings(target.access, systemClock.now())) output.message(message);
  return 'ok';
};

function describeCluster(cluster: Cluster): string {
  return formatRecord([
    ['cluster', cluster.cluster],
    ['answered by', cluster.node_id],
    ['state', cluster.degraded ? 'DEGRADED' : 'OK'],
    ['registry', cluster.registry],
    ['registry kind', cluster.registry_kind],
    ['store', `${cluster.store}${cluster.store_message === '' ? '' : `: ${cluster.store_message}`}`],
    ...cluster.store_warnings.map(({ reason, message }): [string, string] => [
      'store warning',
      `${reason}: ${message}`,
    ]),
    ...cluster.warnings.map(({ reason, message }): [string, string] => ['warning', `${reason}: ${message}`]),
    ...cluster.tracker_health.flatMap(({ registry_fault: fault }): [string, string][] =>
      fault === '' ? [] : [['warning', `REGISTRY_AWAY: ${fault}`]],
    ),
    ['store id', cluster.store_id],
    ['store clock', `${cluster.store_clock_offset_ms} ms from this tracker's`],
    ['map', `version ${cluster.map?.version ?? 0}, ${cluster.map?.partitions ?? 0} partitions`],
    ['owned here', cluster.owned.length],
    ['without owner', formatRanges(ownerlessPartitions(cluster))],
    ['moving', formatRanges(movingPartitions(cluster))],
    ...cluster.repairs.map(({ kind, count, last_at: lastAt }): [string, string] => [
      'repaired',
      `${kind}: ${count}, last ${formatTime(lastAt)}`,
    ]),
  ]);
}

function assignedOwners({ map }: Cluster): Map<number, string> {
  return new Map((map?.owners ?? []).map(({ partition, node_id }) => [partition, node_id]));
}

/** Returns the partitions that are neither assigned nor held. */
function ownerlessPartitions(cluster: Cluster): number[] {
  const owners = assignedOwners(cluster);
  return cluster.holders
    .filter(({ partition, node_id }) => node_id === '' && !owners.has(partition))
    .map(({ partition }) => partition);
}

/** Returns the partitions whose holder in the store is missing or differs from the cluster map. */
function movingPartitions(cluster: Cluster): number[] {
  const owners = assignedOwners(cluster);
  return cluster.holders
    .filter(({ partition, node_id }) => owners.has(partition) && owners.get(partition) !== node_id)
    .map(({ partition }) => partition);
}

function trackerRows(cluster: Cluster): { head: string[]; rows: (string | number)[][] } {
  const { map, holders, drained, tzdata } = cluster;
  return {
    head: ['tracker', 'address', 'leader', 'drained', 'partitions', 'owns', 'epochs', 'tzdata', 'connections'],
    rows: (map?.trackers ?? []).map((tracker) => {
      const held = holders.filter(({ node_id }) => node_id === tracker.node_id);
      const isDrained = drained.some(({ node_id }) => node_id === tracker.node_id);
      return [
        tracker.node_id,
        tracker.address,
        tracker.leader ? 'yes' : '',
        isDrained ? 'yes' : '',
        held.length,
        formatRanges(held.map(({ partition }) => partition)),
        formatEpochs(held.map(({ epoch }) => epoch)),
        tzdata.find(({ node_id }) => node_id === tracker.node_id)?.version ?? '',
        connectionsOf(cluster, tracker.node_id),
      ];
    }),
  };
}

/** Sums up the faults of a tracker. The warnings have their reasons. */
function connectionsOf({ tracker_health: all, registry }: Cluster, nodeId: string): string {
  const health = all.find(({ node_id }) => node_id === nodeId);
  if (health === undefined) return '';
  const faults = [
    health.store_fault && 'NO STORE',
    health.registry_fault && 'NO REGISTRY',
    health.address_fault && 'UNREACHABLE',
  ];
  // The tracker that answers learns of the others through the registry.
  return faults.filter(Boolean).join(', ') || (['CONNECTED', 'LOCAL'].includes(registry) ? 'OK' : 'unknown');
}

/** Formats the lowest and highest epoch, which reveals partitions that moved often. */
function formatEpochs(epochs: readonly number[]): string {
  if (epochs.length === 0) return '';
  const [min, max] = [Math.min(...epochs), Math.max(...epochs)];
  return min === max ? `${min}` : `${min}..${max}`;
}

function drainedNodes({ drained, drain_ignored: ignored }: Cluster): string[] {
  if (drained.length === 0) return [];
  const table = formatRows({
    head: ['drained node', 'since'],
    rows: drained.map(({ node_id, since }) => [node_id, formatTime(since)]),
  });
  return ignored ? [table, 'All trackers are drained, so they keep their partitions.'] : [table];
}
