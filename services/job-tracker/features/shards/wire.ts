import type { Core } from '../../core/wire.js';
import { ShardLoads } from './shard-loads.js';
import { SharedCoordinators } from './shared-coordinators.js';

/** The components that help workers to cut jobs into shards. */
export interface Shards {
  coordinators: SharedCoordinators;
  shardLoads: ShardLoads;
}

export function wireShards(core: Core): Shards {
  return { coordinators: new SharedCoordinators(core), shardLoads: new ShardLoads(core) };
}
