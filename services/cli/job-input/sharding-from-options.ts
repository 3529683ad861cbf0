import type { ValuesOf } from '../../../shared/config/settings.js';
import type { ShardAllocation } from '../../../shared/grpc/generated/lts/v1/ShardAllocation.js';
import type { Sharding } from '../../../shared/grpc/generated/lts/v1/Sharding.js';
import type { shardingOptions } from './submit-options.js';
import { UsageError } from '../usage-error.js';

/** Builds the sharding from the options, or undefined if they have none. Throws UsageError. */
export function shardingFromOptions({
  shards,
  disabledShards,
  allocation,
  broadcast,
  maxParallel,
  loads,
}: ValuesOf<typeof shardingOptions>): Sharding | undefined {
  if (loads !== undefined && allocation === undefined)
    throw new UsageError('--loads needs --allocation, such as balanced');
  const others = disabledShards !== undefined || allocation !== undefined;
  const limit = maxParallel === undefined ? {} : { max_parallel: maxParallel };
  if (broadcast === true) {
    if (shards === undefined && !others) return { broadcast, ...limit };
    throw new UsageError('give --broadcast or --shards, not both: with --broadcast, each worker has one shard');
  }
  if (shards === undefined) {
    if (maxParallel !== undefined) throw new UsageError('--max-parallel needs --shards or --broadcast');
    if (!others) return undefined;
    throw new UsageError('--disabled-shards and --allocation need --shards, with all shards of the job');
  }
  const sharding: Sharding = { ...limit };
  const parameters: string[] = [];
  if (shards.length === 0) throw new UsageError('--shards is empty; give a number, parameters, or auto');
  for (const entry of shards) {
    const [, index, parameter] = /^\s*(\d{1,3})\s*=(.*)$/s.exec(entry) ?? [];
    if (entry.trim() === 'auto' && shards.length === 1) break;
    if (index !== undefined && parameters[Number(index)] !== undefined)
      throw new UsageError(`--shards has two parameters for shard ${index}; number them 0, 1, 2, …`);
    if (index !== undefined) parameters[Number(index)] = parameter ?? '';
    else if (/^\s*0*[1-9]\d{0,8}\s*$/.test(entry) && sharding.count === undefined) sharding.count = Number(entry);
    else
      throw new UsageError(
        `--shards ${entry} is neither a number of shards, such as 8, nor a parameter, such as 0=Beijing, nor auto alone`,
      );
  }
  if (parameters.length > 0) sharding.parameters = Array.from(parameters, (parameter) => parameter ?? '');
  if (loads !== undefined) sharding.loads = loads;
  if (disabledShards !== undefined) sharding.disabled = disabledShards;
  if (allocation !== undefined)
    sharding.allocation = `SHARD_ALLOCATION_${allocation.toUpperCase().replace('-', '_')}` as ShardAllocation;
  return sharding;
}
