import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ShardAllocation__Output } from '../../../shared/grpc/generated/lts/v1/ShardAllocation.ts';
import type { Sharding__Output } from '../../../shared/grpc/generated/lts/v1/Sharding.ts';
import { shardCount } from '../../../shared/job/sharding.ts';
import type { Shard } from '../run/runner.ts';
import { balanceShards, eligibleNodes, type ShardWorker } from '../../../shared/shards/balance-shards.ts';

/** A shard to add. */
export interface PlannedShard extends Shard {
  /** Node that is to run the shard. */
  node?: string | undefined;
}

/** Whether the shards depend on the workers that exist when the run begins. */
export function dependsOnNodes(sharding: Sharding__Output): boolean {
  return sharding.broadcast || sharding.allocation !== 'SHARD_ALLOCATION_UNSPECIFIED' || shardCount(sharding) === 0;
}

/**
 * Returns the only nodes that may run a job, whether or not they are online. Undefined if the job names no such list.
 */
export function namedNodes(placement: Job__Output['placement']): string[] | undefined {
  return placement?.only_nodes
    ? [...new Set(placement.nodes)].filter((node) => !placement.not_nodes.includes(node))
    : undefined;
}

/** Inputs of the shard plan, besides the job. */
export interface ShardPlanInputs {
  /** Workers that may run the shards. Empty if the shards do not depend on workers. */
  workers: readonly ShardWorker[];
  /** Shards that an earlier attempt has added. */
  known: readonly Shard[];
  /** Shards of the run that this one repeats. */
  earlier: readonly Shard[];
  /** Node id of the worker that last ran each shard, by index. */
  last: ReadonlyMap<number, string>;
}

/** Returns the shards that are still to be added. */
export function planShards(
  { sharding, task_id: taskId, placement }: Pick<Job__Output, 'sharding' | 'task_id' | 'placement'>,
  { workers, known, earlier, last }: ShardPlanInputs,
): PlannedShard[] {
  const { broadcast, every_index: runsEveryIndex, parameters, disabled, allocation } = sharding as Sharding__Output;
  const nodes = ((broadcast && namedNodes(placement)) || workers.map(({ nodeId }) => nodeId)).toSorted();
  const count = (known[0] ?? earlier[0])?.count ?? (shardCount(sharding as Sharding__Output) || nodes.length);
  const missing = Array.from({ length: count }, (_, index) => index).filter(
    (index) => !disabled.includes(index) && !known.some((shard) => shard.index === index),
  );
  if (broadcast) {
    // The count stays, so workers that have joined since get only shards that were never added.
    const taken = new Set([...known, ...earlier].map(({ parameter }) => parameter));
    const free = nodes.filter((node) => !taken.has(node));
    return missing.flatMap((index) => {
      const node = earlier.find((shard) => shard.index === index)?.parameter ?? free.shift();
      if (node === undefined) return runsEveryIndex ? [{ index, count, parameter: '' }] : [];
      return [{ index, count, parameter: node, node: node || undefined }];
    });
  }
  const allocated =
    allocation === 'SHARD_ALLOCATION_BALANCED'
      ? balanceAlone(missing, eligibleNodes(nodes, placement?.nodes), { workers, last })
      : new Map(allocate(allocation, taskId, count, nodes).entries());
  return missing.map((index) => ({ index, count, parameter: parameters[index] ?? '', node: allocated.get(index) }));
}

/** Balances the shards of one job. The tracker then moves them by the loads of all jobs. */
function balanceAlone(
  indexes: readonly number[],
  eligible: ReadonlySet<string>,
  { workers, last }: Pick<ShardPlanInputs, 'workers' | 'last'>,
): Map<number, string | undefined> {
  const shards = indexes.map((index) => ({ index, load: 1, node: last.get(index) }));
  const nodes = balanceShards([{ shards, eligible }], workers);
  return new Map(shards.map((shard) => [shard.index, nodes.get(shard)]));
}

/**
 * Returns the node of each shard; empty if any free one will do.
 *
 * @param nodes sorted node ids
 */
export function allocate(
  allocation: ShardAllocation__Output,
  taskId: string,
  count: number,
  nodes: readonly string[],
): (string | undefined)[] {
  if (allocation === 'SHARD_ALLOCATION_UNSPECIFIED' || allocation === 'SHARD_ALLOCATION_CUSTOM' || nodes.length === 0)
    return [];
  const minPerNode = Math.floor(count / nodes.length);
  const rest = count % nodes.length;
  if (allocation === 'SHARD_ALLOCATION_CONTIGUOUS')
    return nodes.flatMap((node, at) => Array.from({ length: at < rest ? minPerNode + 1 : minPerNode }, () => node));
  const order = orderOf(allocation, taskId, nodes);
  return Array.from({ length: count }, (_, index) =>
    index < minPerNode * nodes.length
      ? order[Math.floor(index / minPerNode)]
      : order[index - minPerNode * nodes.length],
  );
}

function orderOf(allocation: ShardAllocation__Output, taskId: string, nodes: readonly string[]): readonly string[] {
  if (allocation === 'SHARD_ALLOCATION_AVERAGE') return nodes;
  const hash = javaHash(taskId);
  if (allocation === 'SHARD_ALLOCATION_ODD_EVEN') return hash % 2 === 0 ? nodes.toReversed() : nodes;
  const start = Math.abs(hash) % nodes.length;
  return [...nodes.slice(start), ...nodes.slice(0, start)];
}

/** Java's `String.hashCode`, which ElasticJob uses, so that migrated jobs keep their shards on the same nodes. */
function javaHash(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(31, hash) + text.charCodeAt(at)) | 0;
  return hash;
}
