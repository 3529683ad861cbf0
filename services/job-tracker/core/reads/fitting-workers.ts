import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { placementOf } from '../admit/placement-of.ts';
import { mayRun } from '../dispatch/choose-worker.ts';
import type { Worker } from '../dispatch/worker.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import { findInstance, type FindDeps } from './find-instance.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { PlacementRule } from '../../store/placement-rule.ts';

/**
 * Returns the workers that may run the shards of an instance, including those that may reconnect, one for each node
 * id. Throws LOADING while the workers of an earlier owner are not all known.
 */
export async function fittingWorkers(
  deps: FindDeps & { directory: WorkerDirectory },
  instanceId: string,
): Promise<Worker[]> {
  const { directory, groups, ownership } = deps;
  const row = await findInstance(deps, { instance_id: instanceId, task_id: '', node_group: '' });
  const owned = groups.partitions.get(ownership.require(row.nodeGroup));
  if (owned === undefined || directory.masters.settlesInMs(owned) > 0)
    throw new LtsError('LOADING', 'workers may still come back, because the group has a new owner');
  const job = readJob(row.job ?? Buffer.alloc(0), true);
  return workersFor(directory.ofGroup(row.nodeGroup).all, row.type, shardRuleOf(job));
}

/** Returns the placement rule that all shards of a job have in common. */
export function shardRuleOf(job: Job__Output): PlacementRule | undefined {
  return placementOf({ ...job, sharding: null, shard: { index: 0, count: 1, parameter: '' } });
}

/** Returns those of the workers that may get a new job of this type and rule, one for each node id. */
export function workersFor(workers: Iterable<Worker>, type: string, rule: PlacementRule | undefined): Worker[] {
  const fitting = [...workers].filter(
    (worker) => !worker.drained && !worker.leaving && worker.runs(type) && (rule === undefined || mayRun(rule, worker)),
  );
  return onePerNode(fitting);
}

/**
 * Keeps the newest worker of each node, a connected one if there is any. A node has several during the grace time after
 * a restart, or if it polls with different offers. Shards are placed by node id, so it would get a share for each.
 */
function onePerNode(workers: readonly Worker[]): Worker[] {
  const connected = workers.filter(({ session }) => session !== undefined);
  return [...new Map([...workers, ...connected].map((worker) => [worker.identity.nodeId, worker])).values()];
}
