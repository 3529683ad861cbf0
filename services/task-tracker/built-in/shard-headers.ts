import type { Shard } from '../run/runner.ts';

/** Returns the headers that tell a server which shard to process. Headers cannot hold any text, hence the encoding. */
export function shardHeaders({ index, count, parameter }: Shard): Record<string, string> {
  return {
    'job-shard-index': String(index),
    'job-shard-count': String(count),
    ...(parameter !== '' && { 'job-shard-parameter': encodeURIComponent(parameter) }),
  };
}
