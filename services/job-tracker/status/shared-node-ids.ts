import type { ClusterWarning } from '../../../shared/grpc/generated/lts/v1/ClusterWarning.js';
import type { Worker } from '../dispatch/worker.js';

const maxWarnings = 10;

/**
 * Warns of connected workers that have the same node id in one group. Placements, broadcasts and drains name workers by
 * it, so a broadcast would reach only one of them.
 */
export function sharedNodeIds(workers: Iterable<Worker>): ClusterWarning[] {
  const byName = new Map<string, Worker[]>();
  for (const worker of workers) {
    if (worker.session === undefined || !worker.confirmed || worker.leaving) continue;
    const name = `${worker.identity.nodeId} in group ${worker.group}`;
    byName.set(name, [...(byName.get(name) ?? []).slice(0, 4), worker]);
  }
  return [...byName]
    .filter(([, same]) => same.length > 1)
    .slice(0, maxWarnings)
    .map(([name, same]) => ({
      reason: 'NODE_ID_SHARED',
      message: `several workers have the node id ${name}: ${same.map(({ info }) => `process ${info.pid} on ${info.host}`).join(', ')}; give each its own --node-id`,
    }));
}
