import type { Sharding__Output } from '../../../shared/grpc/generated/lts/v1/Sharding.ts';
import { loadOf } from '../../../shared/job/sharding.ts';
import { firstOf } from '../report/first-of.ts';
import { DoNotRetry, Postpone } from '../run/outcome.ts';
import type { Allocate, RunnerContext, Shard } from '../run/runner.ts';

const noWorkerDelayMs = 30_000;

interface AllocationInputs {
  sharding: Sharding__Output;
  shards: readonly Shard[];
  workers: Parameters<Allocate>[1];
}

/** Asks a runner for the node of each shard, by index. Throws DoNotRetry unless each gets exactly one of the workers. */
export async function customNodes(
  allocate: Allocate | undefined,
  context: RunnerContext,
  { sharding, shards, workers }: AllocationInputs,
): Promise<Map<number, string>> {
  if (allocate === undefined)
    throw new DoNotRetry('the allocation is CUSTOM, but the worker that cuts the job has no allocate for its type');
  if (workers.length === 0) throw new Postpone(noWorkerDelayMs, 'no connected worker may run the job');
  const loaded = shards.map(({ index, count, parameter }) => ({
    index,
    count,
    parameter,
    load: loadOf(sharding, index),
  }));
  const assignment: unknown = await allocate(
    loaded.toSorted((a, b) => a.index - b.index),
    workers.toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1)),
    context,
  );
  if (
    typeof assignment !== 'object' ||
    assignment === null ||
    Symbol.iterator in assignment ||
    !Object.values(assignment).every(Array.isArray)
  )
    throw new DoNotRetry('allocate must return the indexes of shards by node id, such as { a: [0, 2], b: [1] }');
  const open = new Set(shards.map(({ index }) => index));
  const nodes = new Map<number, string>();
  for (const [node, indexes] of Object.entries(assignment as Record<string, number[]>))
    for (const index of indexes) {
      if (!workers.some(({ nodeId }) => nodeId === node))
        throw new DoNotRetry(`allocate names ${node}, which is none of the workers that may run the job`);
      if (nodes.has(index)) throw new DoNotRetry(`allocate assigns shard ${index} twice`);
      if (!open.delete(index))
        throw new DoNotRetry(`allocate assigns ${JSON.stringify(index)}, which is not the index of an enabled shard`);
      nodes.set(index, node);
    }
  if (open.size > 0)
    throw new DoNotRetry(`allocate gives these shards no worker: ${firstOf([...open].map(String)).join(', ')}`);
  return nodes;
}
