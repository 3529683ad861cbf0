/** A worker that may run shards. */
export interface ShardWorker {
  nodeId: string;
  /** Number of tasks that the worker runs now. */
  running: number;
}

/** The shards of one job. */
export interface LoadedJob {
  shards: readonly LoadedShard[];
  /** Nodes over which its shards are balanced. Without any, they stay where they are. */
  eligible: ReadonlySet<string>;
}

export interface LoadedShard {
  load: number;
  /** Node that has the shard so far. */
  node: string | undefined;
}

/** The shards of one worker, with their loads in all and by job. */
interface Share extends ShardWorker {
  total: number;
  byJob: Map<LoadedJob, number>;
  shards: Map<LoadedShard, LoadedJob>;
}

interface Move {
  shard: LoadedShard;
  job: LoadedJob;
  from: Share;
  to: Share;
}

/** Bounds the time of one call. The next one goes on from there. */
const maxMoves = 1_000;

/**
 * Evens out the sums of loads on the workers, and returns the node of each shard. Shards without an eligible node go to the
 * least loaded one, the heaviest first. The others move only while that narrows the gap between two workers.
 */
export function balanceShards(jobs: readonly LoadedJob[], workers: readonly ShardWorker[]): Map<LoadedShard, string> {
  const shares = workers.map((worker): Share => ({ ...worker, total: 0, byJob: new Map(), shards: new Map() }));
  shares.sort((a, b) => a.running - b.running || (a.nodeId < b.nodeId ? -1 : 1));
  const byNode = new Map(shares.map((share) => [share.nodeId, share]));
  const unplaced: [LoadedShard, LoadedJob][] = [];
  for (const job of jobs)
    for (const shard of job.shards) {
      const share = byNode.get(shard.node ?? '');
      if (share && (job.eligible.size === 0 || job.eligible.has(share.nodeId))) book(share, shard, job, 1);
      else unplaced.push([shard, job]);
    }
  for (const [shard, job] of unplaced.toSorted(([a], [b]) => b.load - a.load)) {
    const share = leastLoaded(shares, job);
    if (share) book(share, shard, job, 1);
  }
  for (let moves = 0; moves < maxMoves; moves++) {
    const move = nextMove(shares);
    if (move === undefined) break;
    book(move.from, move.shard, move.job, -1);
    book(move.to, move.shard, move.job, 1);
  }
  return new Map(
    shares.flatMap(({ shards, nodeId }) => Array.from(shards.keys(), (shard) => [shard, nodeId] as const)),
  );
}

/** Returns the nodes that get the shards of a balanced job: the preferred ones, if one of them may run it. */
export function eligibleNodes(fitting: readonly string[], preferred: readonly string[] = []): Set<string> {
  const present = fitting.filter((node) => preferred.includes(node));
  return new Set(present.length > 0 ? present : fitting);
}

const loadOn = (share: Share, job: LoadedJob): number => share.byJob.get(job) ?? 0;

function book(share: Share, shard: LoadedShard, job: LoadedJob, sign: 1 | -1): void {
  share.total += sign * shard.load;
  share.byJob.set(job, loadOn(share, job) + sign * shard.load);
  if (sign > 0) share.shards.set(shard, job);
  else share.shards.delete(shard);
}

function leastLoaded(shares: readonly Share[], job: LoadedJob): Share | undefined {
  let best: Share | undefined;
  for (const share of shares)
    if (
      (!best || (share.total - best.total || loadOn(share, job) - loadOn(best, job)) < 0) &&
      job.eligible.has(share.nodeId)
    )
      best = share;
  return best;
}

/** Finds the best move from the most loaded worker that has one. Of equal moves, that which spreads its own job wins. */
function nextMove(shares: readonly Share[]): Move | undefined {
  for (const from of shares.toSorted((a, b) => b.total - a.total || (a.nodeId < b.nodeId ? 1 : -1))) {
    let best: (Move & { gain: number; ownGap: number }) | undefined;
    for (const [shard, job] of from.shards) {
      const to = leastLoaded(shares, job) ?? from;
      const gain = shard.load * (from.total - to.total - shard.load);
      const ownGap = loadOn(from, job) - loadOn(to, job);
      if (gain > 0 && (!best || (gain - best.gain || ownGap - best.ownGap) >= 0))
        best = { shard, job, from, to, gain, ownGap };
    }
    if (best) return best;
  }
  return undefined;
}
