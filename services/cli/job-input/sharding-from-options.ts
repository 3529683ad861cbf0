import type { ValuesOf } from '../../../shared/config/settings.ts';
import type { ShardAllocation } from '../../../shared/grpc/generated/lts/v1/ShardAllocation.ts';
import type { Sharding } from '../../../shared/grpc/generated/lts/v1/Sharding.ts';
import type { shardingOptions } from './submit-options.ts';
import { definedFields } from './defined-fields.ts';
import { UsageError } from '../usage-error.ts';

type ShardingOptions = ValuesOf<typeof shardingOptions>;

/** Builds the sharding of a new job, or undefined if the options have none. Throws UsageError. */
export function shardingFromOptions(options: ShardingOptions): Sharding | undefined {
  const { shards, broadcast, maxParallel } = options;
  const sharding = givenSharding(options);
  if (sharding === undefined || shards !== undefined || broadcast === true) return sharding;
  if (sharding.every_index !== undefined) throw new UsageError('--every-index and --no-every-index need --broadcast');
  if (maxParallel !== undefined) throw new UsageError('--max-parallel needs --shards or --broadcast');
  throw new UsageError('--loads, --disabled-shards and --allocation need --shards, with all shards of the job');
}

/** Returns the members of the sharding that the options give, or undefined if they give none. Throws UsageError. */
export function givenSharding(options: ShardingOptions): Sharding | undefined {
  const { shards, disabledShards, allocation, broadcast, everyIndex, maxParallel, loads } = options;
  if (broadcast === true && [shards, disabledShards, allocation, loads].some((given) => given !== undefined))
    throw new UsageError('give --broadcast or --shards, not both: with --broadcast, each worker has one shard');
  const members = definedFields({
    broadcast: broadcast || undefined,
    every_index: everyIndex,
    max_parallel: maxParallel,
    loads,
    disabled: disabledShards,
    allocation: allocation && (`SHARD_ALLOCATION_${allocation.toUpperCase().replace('-', '_')}` as ShardAllocation),
  });
  if (shards !== undefined) return { ...parseShards(shards), ...members };
  return Object.keys(members).length === 0 ? undefined : members;
}

function parseShards(shards: readonly string[]): Sharding {
  const sharding: Sharding = {};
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
  return sharding;
}
