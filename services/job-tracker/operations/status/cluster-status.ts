import type { ServerAccess } from '../../../../shared/access/server-access.ts';
import { problemKind, type Warning } from '../../../../shared/problems/problem-kinds.ts';
import type { GetClusterResponse } from '../../../../shared/grpc/generated/lts/v1/GetClusterResponse.ts';
import { isGood, type Registry } from '../../../../shared/registry/registry.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';
import type { DiskForecast } from './disk-forecast.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { OpenServers } from './open-servers.ts';
import { rewindWarnings } from '../../cluster/rewind-warnings.ts';
import type { DrainedNodes } from '../../cluster/drained-nodes.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { QueueStore, StoredOwner } from '../../store/queue-store.ts';
import type { StoreHealth, StoreWarning } from '../../store/store-health.ts';
import type { Repairs } from '../../core/recover/repairs.ts';
import type { StoreChores } from '../../core/recover/store-chores.ts';
import type { StoreClock } from '../../core/queue/store-clock.ts';
import { trackerHealth, type TrackerHealthDeps, trackerWarnings } from './nodes/tracker-health.ts';

const maxWarnings = 10;

/**
 * Warns of connected workers that have the same node id in one group. Placements, broadcasts and drains name workers by
 * it, so a broadcast would reach only one of them.
 */
function sharedNodeIds(workers: Iterable<Worker>): Warning[] {
  const byName = new Map<string, Worker[]>();
  for (const worker of workers) {
    if (worker.session === undefined || !worker.confirmed || worker.leaving || worker.polls) continue;
    const name = `${worker.identity.nodeId} in group ${worker.group}`;
    byName.set(name, [...(byName.get(name) ?? []).slice(0, 4), worker]);
  }
  return [...byName]
    .filter(([, same]) => same.length > 1)
    .slice(0, maxWarnings)
    .map(([name, same]) => ({
      reason: 'NODE_ID_SHARED',
      node_group: same[0]?.group ?? '',
      message: `several workers have the node id ${name}: ${same.map(({ info }) => `process ${info.pid} on ${info.host}`).join(', ')}; give each its own --node-id`,
    }));
}

export interface ClusterDeps extends TrackerHealthDeps {
  cluster: string;
  groups: OwnedGroups;
  ownership: Ownership;
  pipeline: Pick<CommitPipeline, 'trouble'>;
  drained: DrainedNodes;
  drain: { readonly ignored: boolean };
  registry: Pick<Registry, 'kind' | 'state'>;
  store: QueueStore;
  clock: StoreClock;
  repairs: Repairs;
  forecast: Pick<DiskForecast, 'warnings'>;
  directory: WorkerDirectory;
  chores: Pick<StoreChores, 'warnings'>;
  openServers: Pick<OpenServers, 'warnings'>;
  access: Pick<ServerAccess, 'warnings'> | undefined;
}

/** Returns the current state of map, ownership, store and registry. */
export async function clusterStatus(deps: ClusterDeps): Promise<GetClusterResponse> {
  const { cluster, view, groups, ownership, drained, drain, store, repairs } = deps;
  const registry = deps.registry.state;
  const health = await store.health();
  const holders = health.state === 'AWAY' ? [] : await holdersOf(store);
  const { state, message, hasTrouble } = storeStateOf(deps, health);
  const { ofStore, ofCluster: warnings } = await warningsOf(deps, health);
  const rewinds = health.state === 'AWAY' ? [] : await rewindWarnings(store.catalog).catch(() => []);
  const storeWarnings = [...rewinds, ...ofStore];
  const trackers = trackerHealth(deps);
  return {
    cluster,
    map: view.map,
    node_id: deps.member()?.nodeId ?? '',
    owned: [...groups.partitions.values()].map(({ partition, epoch }) => ({ partition, epoch })),
    registry,
    registry_kind: deps.registry.kind,
    store: state,
    store_message: message,
    store_id: ownership.storeId,
    degraded:
      !isGood(registry) ||
      trackers.some(({ registry_fault: fault }) => fault !== '') ||
      hasTrouble ||
      (health.state !== 'OK' && health.state !== 'CLOSED') ||
      [...storeWarnings, ...warnings].some(({ reason }) => problemKind(reason).severity !== 'info'),
    store_warnings: storeWarnings,
    store_clock_offset_ms: health.clockOffsetMs,
    holders: holders.map((each) => ({ partition: each.partition, epoch: each.epoch, node_id: each.nodeId })),
    drained: drained.byUser.map((node) => ({ node_id: node.nodeId, since: node.since })),
    drain_ignored: drain.ignored,
    tzdata: (view.assignment?.trackers ?? []).map(({ nodeId, incarnation }) => ({
      node_id: nodeId,
      version: view.tzdata.get(incarnation) ?? '',
    })),
    warnings,
    tracker_health: trackers,
    repairs: repairs.all().map(({ kind, count, lastAt }) => ({ kind, count, last_at: lastAt })),
  };
}

/** Returns the same without the lists of partitions. */
export async function clusterSummary(deps: ClusterDeps): Promise<GetClusterResponse> {
  const status = await clusterStatus(deps);
  return { ...status, map: { ...status.map, owners: [] }, owned: [], holders: [] };
}

/** Returns the state of the store as this tracker finds it, also by its last commits and takeovers. */
export function storeStateOf(
  { ownership, pipeline }: ClusterDeps,
  health: StoreHealth,
): Pick<StoreHealth, 'state' | 'message'> & { hasTrouble: boolean } {
  const trouble = ownership.trouble ?? pipeline.trouble;
  // Timeouts and locks follow from an outage, and would hide its cause.
  if (health.state === 'AWAY') return { state: 'AWAY', message: health.message, hasTrouble: trouble !== undefined };
  const state = trouble?.reason === 'STORE_LOCKED' ? 'LOCKED' : health.state;
  return { state, message: trouble?.message ?? health.message, hasTrouble: trouble !== undefined };
}

/** Returns the warnings of this tracker. Each reason is a kind of problem. */
export async function warningsOf(
  deps: ClusterDeps,
  health: StoreHealth,
): Promise<{ ofStore: StoreWarning[]; ofCluster: Warning[] }> {
  const { chores, clock, forecast, openServers, access, directory } = deps;
  return {
    ofStore: [...health.warnings, ...chores.warnings, ...jumpOf(clock), ...(await forecast.warnings())],
    ofCluster: [
      ...trackerWarnings(deps),
      ...openServers.warnings,
      ...(access?.warnings() ?? []),
      ...sharedNodeIds(directory.all()),
    ],
  };
}

/** Warns of a jump of the clock, after which schedules may have fired early or late. */
function jumpOf({ lastJump }: StoreClock): StoreWarning[] {
  if (lastJump === undefined) return [];
  const { byMs, at } = lastJump;
  const message = `the clock of the store was set ${byMs > 0 ? 'forward' : 'back'} by ${formatDuration(Math.abs(byMs))}, to ${new Date(at).toISOString()}; check the time service of its host, and the jobs that were due in between`;
  return [{ reason: 'CLOCK_JUMPED', message }];
}

/** No holders are known while the store does not answer. Its health says why. */
function holdersOf(store: QueueStore): Promise<StoredOwner[]> {
  return store.owners().catch(() => []);
}
