import { describe, expect, it } from 'vitest';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Placement } from '../../../../shared/grpc/generated/lts/v1/Placement.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { placementOf } from './placement-of.ts';

const textOf = (placement: Placement | null, more: Job = {}): string | undefined =>
  placementOf(decodeJob(encodeJob({ task_id: 't', node_group: 'g', type: 'mail', ...more, placement })))?.text;

describe('placementOf', () => {
  it('makes no rule for a job without wishes', () => {
    expect([textOf(null), textOf({}), textOf({ key: 'k' })]).toEqual([undefined, undefined, undefined]);
  });

  it('leaves out options without effect, so that equal wishes make equal rules', () => {
    expect(textOf({ order: 'NODE_ORDER_FIRST', key: 'k' })).toBe('{"order":"FIRST"}');
    expect(textOf({ nodes: ['b', 'a'], only_nodes: true })).toBe(textOf({ nodes: ['a', 'b'], only_nodes: true }));
  });

  it('counts a job without a key by its type, and runs of a schedule by their task', () => {
    expect(textOf({ order: 'NODE_ORDER_TURN' })).toBe('{"order":"TURN","key":"mail"}');
    expect(textOf({ max_per_node: 1 }, { type: '' })).toBe('{"key":"default","maxPerNode":1}');
    expect(textOf({ order: 'NODE_ORDER_TURN' }, { cron_expression: '@daily' })).toBe('{"order":"TURN","key":"t"}');
    expect(textOf({ order: 'NODE_ORDER_TURN', key: 'k' })).toBe('{"order":"TURN","key":"k"}');
  });

  it('lets any worker that can cut a job into shards do so, and places the shards', () => {
    const placement = { tags: ['gpu'] };
    expect(textOf(placement, { sharding: { count: 2 } })).toBe('{"shards":true,"cut":true}');
    expect(textOf(placement, { shard: { index: 0, count: 2 } })).toBe('{"shards":true,"piece":true,"tags":["gpu"]}');
  });

  it('gives a key the same slot in every release', () => {
    expect(textOf({ order: 'NODE_ORDER_HASH', key: 'customer-4711' })).toBe('{"order":"HASH","slot":165}');
    expect(textOf({ order: 'NODE_ORDER_HASH' })).toBe('{"order":"HASH","slot":932}');
  });
});
