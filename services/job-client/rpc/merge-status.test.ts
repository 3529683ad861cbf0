import { describe, expect, it } from 'vitest';
import type { Node__Output } from '../../../shared/grpc/generated/lts/v1/Node.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { rpcs } from '../../../shared/access/rpc-table.ts';
import { merges } from './forward.ts';
import { mergeNodes, mergeQueues } from './merge-status.ts';

const node = (
  kind: 'JOB_TRACKER' | 'TASK_TRACKER' | 'JOB_CLIENT',
  node_id: string,
  more: Partial<Node__Output> = {},
): Node__Output => ({
  kind: `NODE_KIND_${kind}`,
  node_id,
  node_group: '',
  incarnation: '',
  address: '',
  state: 'NODE_STATE_ONLINE',
  health: null,
  work_threads: 0,
  running: 0,
  since: 0,
  version: '',
  pid: 0,
  host: '',
  master: false,
  master_token: 0,
  tzdata: '',
  stopping: 0,
  tags: [],
  resources: [],
  release: '',
  load: 0,
  last_seen: 0,
  coordinator: false,
  needs_coordinator: false,
  ...more,
});

const queue = (node_group: string, more: Partial<Queue__Output> = {}): Queue__Output => ({
  node_group,
  declared_rules: [],
  feedback_unclaimed_since: 0,
  waiting: 0,
  held_by_key: 0,
  has_keys: false,
  declared_limits: {},
  ready: 0,
  executing: 0,
  oldest_ready_at: 0,
  workers: 0,
  free_slots: 0,
  feedback: 0,
  feedback_dead: 0,
  limits: null,
  ...more,
});

describe('mergeNodes', () => {
  it('takes the state of each tracker from its own answer', () => {
    const seen = mergeNodes(
      [
        [node('JOB_TRACKER', 'a', { pid: 1 }), node('JOB_TRACKER', 'b')],
        [node('JOB_TRACKER', 'a'), node('JOB_TRACKER', 'b', { pid: 2 })],
      ],
      [],
    );
    expect(seen.map(({ node_id, pid }) => [node_id, pid])).toEqual([
      ['a', 1],
      ['b', 2],
    ]);
  });

  it('marks a tracker that did not answer, whatever others report about it', () => {
    const lists = [
      [
        node('JOB_TRACKER', 'a', { address: 'a:1' }),
        node('JOB_TRACKER', 'b', { address: 'b:1', state: 'NODE_STATE_DRAINED' }),
        node('TASK_TRACKER', 'w', { address: 'b:1' }),
      ],
    ];
    expect(mergeNodes(lists, ['b:1']).map(({ node_id, state }) => [node_id, state.replace('NODE_STATE_', '')])).toEqual(
      [
        ['a', 'ONLINE'],
        ['b', 'UNREACHABLE'],
        ['w', 'ONLINE'],
      ],
    );
  });

  it('shows a moving worker once, where it is connected, and two processes of a node separately', () => {
    const seen = mergeNodes(
      [
        [
          node('TASK_TRACKER', 'w', { incarnation: 'i1', state: 'NODE_STATE_LOST' }),
          node('TASK_TRACKER', 'w', { incarnation: 'i2' }),
        ],
        [node('TASK_TRACKER', 'w', { incarnation: 'i1', running: 3 })],
      ],
      [],
    );
    expect(seen.map(({ incarnation, state, running }) => [incarnation, state, running])).toEqual([
      ['i1', 'NODE_STATE_ONLINE', 3],
      ['i2', 'NODE_STATE_ONLINE', 0],
    ]);
  });

  it('shows a receiver once, with the sum of its results in flight', () => {
    const seen = mergeNodes(
      [
        [node('JOB_CLIENT', 'c', { running: 2, since: 20 })],
        [node('JOB_CLIENT', 'c', { running: 3, since: 10, master: true, master_token: 7 }), node('JOB_CLIENT', 'd')],
      ],
      [],
    );
    expect(seen).toMatchObject([
      { node_id: 'c', running: 5, since: 10, master: true, master_token: 7 },
      { node_id: 'd' },
    ]);
  });

  it('puts trackers first, then workers, then receivers', () => {
    const seen = mergeNodes([[node('JOB_CLIENT', 'x'), node('TASK_TRACKER', 'x')], [node('JOB_TRACKER', 'x')]], []);
    expect(seen.map(({ kind }) => kind)).toEqual([
      'NODE_KIND_JOB_TRACKER',
      'NODE_KIND_TASK_TRACKER',
      'NODE_KIND_JOB_CLIENT',
    ]);
  });
});

describe('mergeQueues', () => {
  it('keeps the pause and the cause that only the owner knows, also if it answers last', () => {
    const known = { paused_until: 5, cause: { reason: 'WAIT_REASON_PAUSED', message: 'paused', until: 5 } } as const;
    expect(mergeQueues([[queue('a', { feedback: 1 })], [queue('a', known)]])).toMatchObject([known]);
  });

  it('takes the queue of each group from its owner, and counts owed results once', () => {
    const seen = mergeQueues([
      [queue('a', { ready: 3, oldest_ready_at: 50, workers: 1 }), queue('clients', { feedback: 4, feedback_dead: 1 })],
      [queue('b', { waiting: 2 }), queue('clients', { feedback: 4, feedback_dead: 1 }), queue('a')],
    ]);
    expect(seen).toMatchObject([
      { node_group: 'a', ready: 3, oldest_ready_at: 50, workers: 1 },
      { node_group: 'b', waiting: 2 },
      { node_group: 'clients', feedback: 4, feedback_dead: 1 },
    ]);
  });
});

it('merges the answers of each method that asks all trackers', () => {
  expect(Object.keys(merges).toSorted()).toEqual(
    rpcs.flatMap(({ name, route }) => (route === 'all' ? [name] : [])).toSorted(),
  );
});
