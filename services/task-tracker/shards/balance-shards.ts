/** A worker that may run shards. */
export interface ShardWorker {
  nodeId: string;
  /** Number of tasks that the worker runs now. */
  running: number;
}

/**
 * Gives each shard a worker: the same number to each, and as many shards as possible to the worker that ran them last.
 * Saturn spreads the shards of a job in the same way: a new worker takes over the shards that others have above the
 * average, and the least busy ones get the remainder.
 *
 * @param shards indices of the shards
 * @param last by shard: node id of the worker that ran it last
 */
export function balanceShards(
  shards: readonly number[],
  workers: readonly ShardWorker[],
  last: ReadonlyMap<number, string>,
): Map<number, string> {
  const allocated = new Map<number, string>();
  if (workers.length === 0) return allocated;
  const shares = workers.map((worker) => ({
    ...worker,
    had: shards.filter((index) => last.get(index) === worker.nodeId),
    room: Math.floor(shards.length / workers.length),
  }));
  const byLoad = shares.toSorted((a, b) => a.running - b.running || (a.nodeId < b.nodeId ? -1 : 1));
  // The remainder of the even split goes first to workers that had one more shard.
  const hadExtraShard = byLoad.filter(({ had, room }) => had.length > room);
  const others = byLoad.filter((share) => !hadExtraShard.includes(share));
  for (const share of [...hadExtraShard, ...others].slice(0, shards.length % workers.length)) share.room++;
  for (const share of shares) {
    for (const index of share.had.slice(0, share.room)) {
      allocated.set(index, share.nodeId);
      share.room--;
    }
  }
  const left = shards.filter((index) => !allocated.has(index));
  for (const { nodeId, room } of byLoad) for (const index of left.splice(0, room)) allocated.set(index, nodeId);
  return allocated;
}
