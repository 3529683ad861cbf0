import { describe, expect, it } from 'vitest';
import type { ShardAllocation__Output } from '../../../shared/grpc/generated/lts/v1/ShardAllocation.ts';
import type { Sharding__Output } from '../../../shared/grpc/generated/lts/v1/Sharding.ts';
import type { Shard } from '../run/runner.ts';
import { allocate, planShards, type ShardPlanInputs } from './plan-shards.ts';

const sharding: Sharding__Output = {
  count: 0,
  parameters: [],
  disabled: [],
  broadcast: false,
  allocation: 'SHARD_ALLOCATION_UNSPECIFIED',
  max_parallel: 0,
  loads: [],
};

const job = (more: Partial<Sharding__Output>): Parameters<typeof planShards>[0] => ({
  sharding: { ...sharding, ...more },
  task_id: 't',
  placement: null,
});
const among = (nodes: string[], known: Shard[] = [], earlier: Shard[] = []): ShardPlanInputs => ({
  workers: nodes.map((nodeId) => ({ nodeId, running: 0 })),
  known,
  earlier,
  last: new Map(),
});

describe('planShards', () => {
  it('leaves disabled shards out, and makes as many as there are workers without a number', () => {
    expect(planShards(job({ parameters: ['x', 'y'], disabled: [0] }), among([]))).toEqual([
      { index: 1, count: 2, parameter: 'y', node: undefined },
    ]);
    expect(planShards(job({}), among(['b', 'a', 'c']))).toHaveLength(3);
  });

  it('broadcasts to each worker, in the order of their names', () => {
    expect(planShards(job({ broadcast: true }), among(['b', 'a']))).toEqual([
      { index: 0, count: 2, parameter: 'a', node: 'a' },
      { index: 1, count: 2, parameter: 'b', node: 'b' },
    ]);
    expect(planShards(job({ broadcast: true }), among([]))).toEqual([]);
  });

  it('completes what an earlier attempt has begun, with the workers of now', () => {
    const known = [{ index: 1, count: 3, parameter: 'b' }];
    const nodesOf = (nodes: string[]): unknown[] =>
      planShards(job({ broadcast: true }), among(nodes, known)).map(({ index, count, node }) => [index, count, node]);
    expect(nodesOf(['a', 'b', 'd', 'e'])).toEqual([
      [0, 3, 'a'],
      [2, 3, 'd'],
    ]);
    expect(nodesOf(['b', 'd'])).toEqual([[0, 3, 'd']]);
    expect(planShards(job({}), among(['a'], known)).map(({ index }) => index)).toEqual([0, 2]);
  });
});

describe('planShards for a run that repeats another one', () => {
  const earlier = [
    { index: 0, count: 2, parameter: 'a' },
    { index: 1, count: 2, parameter: 'b' },
  ];

  it('has the same shards, whatever workers there are now', () => {
    const again = planShards(job({ broadcast: true }), among(['a', 'c', 'd'], [], earlier));
    expect(again.map(({ index, node }) => [index, node])).toEqual([
      [0, 'a'],
      [1, 'b'],
    ]);
    expect(planShards(job({}), among(['a', 'c', 'd'], [], earlier))).toHaveLength(2);
  });

  it('reaches the workers for which a cancelled broadcast had no shard yet', () => {
    const again = planShards(
      job({ broadcast: true }),
      among(['a', 'b', 'c'], [], [{ index: 0, count: 3, parameter: 'a' }]),
    );
    expect(again.map(({ node }) => node)).toEqual(['a', 'b', 'c']);
  });
});

describe('allocate', () => {
  const spread = (allocation: string, count: number, taskId = 'b', nodes = ['1', '2', '3']): number[][] => {
    const allocated = allocate(`SHARD_ALLOCATION_${allocation}` as ShardAllocation__Output, taskId, count, nodes);
    expect(allocated).toHaveLength(count);
    return nodes.map((node) => allocated.flatMap((each, index) => (each === node ? [index] : [])));
  };

  it('spreads shards as ElasticJob does', () => {
    expect(spread('AVERAGE', 9)).toEqual([
      [0, 1, 2],
      [3, 4, 5],
      [6, 7, 8],
    ]);
    expect(spread('AVERAGE', 8)).toEqual([
      [0, 1, 6],
      [2, 3, 7],
      [4, 5],
    ]);
    expect(spread('AVERAGE', 10)).toEqual([
      [0, 1, 2, 9],
      [3, 4, 5],
      [6, 7, 8],
    ]);
    expect(spread('AVERAGE', 2)).toEqual([[0], [1], []]);
    // The hash of "a" is 97, and that of "b" is 98.
    expect(spread('ODD_EVEN', 2, 'a')).toEqual([[0], [1], []]);
    expect(spread('ODD_EVEN', 2, 'b')).toEqual([[], [1], [0]]);
    expect(spread('ROTATED', 2, 'a')).toEqual([[], [0], [1]]);
    expect(spread('ROTATED', 2, 'b')).toEqual([[1], [], [0]]);
  });

  it('spreads shards as TBSchedule does', () => {
    const sizes = (nodes: number, count: number): number[] =>
      spread(
        'CONTIGUOUS',
        count,
        't',
        Array.from({ length: nodes }, (_, at) => String(at)),
      ).map(({ length }) => length);
    expect(spread('CONTIGUOUS', 8)).toEqual([
      [0, 1, 2],
      [3, 4, 5],
      [6, 7],
    ]);
    expect(sizes(1, 10)).toEqual([10]);
    expect(sizes(4, 10)).toEqual([3, 3, 2, 2]);
    expect(sizes(6, 10)).toEqual([2, 2, 2, 2, 1, 1]);
    expect(sizes(3, 1)).toEqual([1, 0, 0]);
  });
});
