import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import type { ShardAllocation__Output } from '../grpc/generated/lts/v1/ShardAllocation.ts';
import type { Sharding } from '../grpc/generated/lts/v1/Sharding.ts';
import { flag, listOf, message, oneOf, refuse, whole } from './field-checks.ts';

export const maxShards = 1_000;
const maxParameterBytes = 8_192;
const anyWorker = 'SHARD_ALLOCATION_UNSPECIFIED';

export const shardingCheck = message({
  count: whole(0, maxShards, ''),
  parameters: listOf(parameter, maxShards),
  disabled: listOf(whole(0, maxShards - 1, ''), maxShards),
  broadcast: flag,
  allocation: oneOf(['AVERAGE', 'ODD_EVEN', 'ROTATED', 'CONTIGUOUS', 'BALANCED', 'CUSTOM'], 'SHARD_ALLOCATION_'),
  max_parallel: whole(0, maxShards, ''),
  loads: listOf(whole(1, 1_000_000, ''), maxShards),
  every_index: flag,
});

export const shardCheck = message({ index: whole(0, maxShards - 1, ''), count: whole(1, maxShards, ''), parameter });

/** Number of shards, including disabled ones. 0 means as many as there are workers. */
export function shardCount({ count, parameters }: Sharding): number {
  return count || (parameters?.length ?? 0);
}

/** Loads alone mean BALANCED. */
export function allocationOf({ allocation = anyWorker, loads = [] }: Sharding): ShardAllocation__Output {
  return allocation === anyWorker && loads.length > 0
    ? 'SHARD_ALLOCATION_BALANCED'
    : (allocation as ShardAllocation__Output);
}

/** Returns the load of a shard. */
export function loadOf({ loads = [] }: Sharding, index: number): number {
  return loads[index] ?? loads.at(-1) ?? 1;
}

/** Refuses members that contradict each other or leave nothing to run. */
export function checkSharding(job: Job | Job__Output): void {
  const { sharding, parent, placement } = job;
  if (!sharding) return;
  const { parameters = [], disabled = [], loads = [] } = sharding;
  const count = shardCount(sharding);
  if (parent && !parent.step) refuse('sharding', sharding, 'a part cannot have shards');
  const isAllocated = allocationOf(sharding) !== anyWorker;
  if (sharding.broadcast && (count > 0 || disabled.length > 0 || isAllocated))
    refuse('sharding.broadcast', true, 'leave the other fields of sharding out, except max_parallel and every_index');
  if (sharding.every_index && !sharding.broadcast)
    refuse('sharding.every_index', true, 'give it only with broadcast; other jobs with shards always run all of them');
  if (count > 0 && loads.length > count)
    refuse('sharding.loads', loads, `there are ${count} shards; give no more loads than shards`);
  if (sharding.allocation === 'SHARD_ALLOCATION_CUSTOM' && (job.script || job.web_call || job.grpc_call))
    refuse('sharding.allocation', 'CUSTOM', 'only a runner can have an allocation function');
  const mayPrefer = allocationOf(sharding) === 'SHARD_ALLOCATION_BALANCED' && placement?.only_nodes !== true;
  if (isAllocated && !mayPrefer && (placement?.nodes ?? []).length > 0)
    refuse(
      'sharding.allocation',
      allocationOf(sharding),
      'choose the workers by tags or not_nodes, not by placement.nodes; BALANCED also takes preferred ones',
    );
  if (count === 0) {
    if (disabled.length > 0) refuse('sharding.disabled', disabled, 'give the number of shards, too');
    return;
  }
  if (parameters.length > count)
    refuse('sharding.parameters', parameters, `there are ${count} shards; give no more texts than shards`);
  const beyond = disabled.find((index) => index >= count);
  if (beyond !== undefined)
    refuse('sharding.disabled', disabled, `${beyond} is none of the shards, which have the numbers 0 to ${count - 1}`);
  if (new Set(disabled).size === count) refuse('sharding.disabled', disabled, 'no shard is left to run');
}

function parameter(value: unknown, field: string): unknown {
  if (typeof value !== 'string') return refuse(field, value, 'give a text');
  if (Buffer.byteLength(value) <= maxParameterBytes && !value.includes('\0')) return value;
  return refuse(field, value, `give at most ${maxParameterBytes} bytes without NUL`);
}
