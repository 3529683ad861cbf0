import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { balanceShards, type ShardWorker } from './balance-shards.ts';

const worker = (nodeId: string, running = 0): ShardWorker => ({ nodeId, running });
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/** The shards of each worker. */
function spread(count: number, workers: ShardWorker[], last: ReadonlyMap<number, string> = new Map()): number[][] {
  const shards = upTo(count).map((index) => ({ load: 1, node: last.get(index) }));
  const allocated = balanceShards([{ shards, eligible: new Set(workers.map(({ nodeId }) => nodeId)) }], workers);
  expect(allocated.size).toBe(count);
  return workers.map(({ nodeId }) => shards.flatMap((shard, index) => (allocated.get(shard) === nodeId ? index : [])));
}

describe('balanceShards', () => {
  it('moves only what a new worker gets, and what a lost one had, as Saturn does', () => {
    const three = new Map(upTo(9).map((index) => [index, ['a', 'b', 'c'][index % 3] ?? '']));
    expect(spread(9, [worker('a'), worker('b'), worker('c'), worker('d')], three)).toEqual([
      [0, 3, 6],
      [1, 4],
      [2, 5],
      [7, 8],
    ]);
    expect(spread(9, [worker('a'), worker('c')], three)).toEqual([
      [0, 1, 3, 6, 7],
      [2, 4, 5, 8],
    ]);
  });

  it('gives what is over to the least busy workers', () => {
    expect(spread(4, [worker('a', 5), worker('b', 2), worker('c', 9)])).toEqual([[1], [0, 3], [2]]);
    expect(spread(1, [worker('a', 5), worker('b', 2)])).toEqual([[], [0]]);
  });

  it('moves as few shards as any equal spread does', async () => {
    const nodes = fc.subarray(['a', 'b', 'c', 'd'], { minLength: 1 });
    const lasts = fc.array(fc.constantFrom('a', 'b', 'c', 'd', 'gone'), { minLength: 1, maxLength: 6 });
    await fc.assert(
      fc.property(nodes, lasts, fc.iterator(fc.nat(2)), (ids, ran, loads) => {
        const last = new Map(ran.entries());
        const workers = ids.map((nodeId) => worker(nodeId, loads.next().value));
        const shares = spread(ran.length, workers, last);
        const sizes = shares.map(({ length }) => length);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
        const moved = shares.flatMap((share, at) => share.filter((index) => last.get(index) !== ids[at])).length;
        expect(moved).toBe(minMoves(ran.length, ids, last));
      }),
      { seed: 1, numRuns: 300 },
    );
  });
});

/** Tries every equal spread. */
function minMoves(count: number, nodes: readonly string[], last: ReadonlyMap<number, string>): number {
  let min = Number.POSITIVE_INFINITY;
  const sizes = nodes.map(() => 0);
  const place = (index: number, moves: number): void => {
    if (index === count) {
      if (Math.max(...sizes) - Math.min(...sizes) <= 1) min = Math.min(min, moves);
      return;
    }
    for (const [at, node] of nodes.entries()) {
      sizes[at] = (sizes[at] ?? 0) + 1;
      place(index + 1, moves + (last.get(index) === node ? 0 : 1));
      sizes[at] = (sizes[at] ?? 0) - 1;
    }
  };
  place(0, 0);
  return min;
}
