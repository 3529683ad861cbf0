import type { Core } from '../../core/wire.ts';
import { ShardLoads } from './shard-loads.ts';
import { SharedCoordinators } from './shared-coordinators.ts';

/** The components that help workers to cut jobs into shards. */
export interface Shards {
  coordinators: SharedCoordinators;
  shardLoads: ShardLoads;
}

export function wireShards(core: Core): Shards {
  return { coordinators: new SharedCoordinators(core), shardLoads: new ShardLoads(core) };
}
