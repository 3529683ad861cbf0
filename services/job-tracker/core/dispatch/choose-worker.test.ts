import { describe, expect, it } from 'vitest';
import { ruleOf, type StoredRule } from '../../store/placement-rule.ts';
import { GroupWorkers } from './group-workers.ts';
import type { Worker } from './worker.ts';
import { demandOf, readDemand } from '../../store/demand.ts';

const ruled = (rule: StoredRule) => ({ type: 'a', policy: { placement: ruleOf(JSON.stringify(rule)) } });

/** A group whose workers have two free slots each. */
class Group {
  readonly workers = new GroupWorkers();

  constructor(...nodes: string[]) {
    for (const node of nodes) this.join(node);
  }

  join(
    nodeId: string,
    more: Partial<Record<'credits' | 'tags' | 'cutsJobs' | 'types' | 'available' | 'load', unknown>> = {},
  ): void {
    const { load = 0, ...members } = more;
    this.workers.add({
      identity: { nodeId, incarnation: nodeId },
      info: { workThreads: 2 },
      tags: new Set(),
      types: new Set(),
      declared: new Map(),
      offer: new Map(),
      runs: () => true,
      available: true,
      credits: 2,
      session: { load },
      executions: new Set(),
      ...members,
    } as unknown as Worker);
  }

  at(nodeId: string): Worker & { credits: number; available: boolean } {
    const found = [...this.workers.all].find(({ identity }) => identity.nodeId === nodeId);
    if (found === undefined) throw new Error(`no node ${nodeId}`);
    return found as Worker & { credits: number; available: boolean };
  }

  leave(nodeId: string): void {
    this.workers.remove(this.at(nodeId));
  }

  /** Returns the nodes on which jobs with the rule start, one after the other. */
  starts(rule: StoredRule, count = 1): (string | undefined)[] {
    return Array.from({ length: count }, () => {
      const taken = this.workers.take(ruled(rule));
      taken?.end?.(true);
      return taken?.worker.identity.nodeId;
    });
  }
}

describe('a job with a placement', () => {
  it('goes to the first or the last node, or to another one while that is busy', () => {
    const group = new Group('b', 'a', 'c');
    expect(group.starts({ order: 'FIRST' }, 2)).toEqual(['a', 'a']);
    expect(group.starts({ order: 'LAST' })).toEqual(['c']);
    group.at('a').credits = 0;
    expect(group.starts({ order: 'FIRST' })).toEqual(['b']);
    expect(group.starts({ order: 'FIRST', wait: true })).toEqual([undefined]);
    group.at('a').available = false;
    expect(group.starts({ order: 'FIRST', wait: true })).toEqual(['b']);
  });

  it('takes the nodes in turn, also when nodes join and leave', () => {
    const group = new Group('c', 'a', 'b');
    const turn: StoredRule = { order: 'TURN', key: 'k' };
    expect(group.starts(turn, 4)).toEqual(['a', 'b', 'c', 'a']);
    expect(group.starts({ order: 'TURN', key: 'other' })).toEqual(['a']);
    group.leave('b');
    group.join('aa');
    expect(group.starts(turn, 3)).toEqual(['aa', 'c', 'a']);
    group.at('aa').credits = 0;
    expect(group.starts({ ...turn, wait: true })).toEqual([undefined]);
    expect(group.starts(turn)).toEqual(['c']);
  });

  it('gives its turn back when its start fails', () => {
    const group = new Group('a', 'b');
    const orders = ['TURN', 'LEAST_USED', 'LONGEST_UNUSED'] as const;
    for (const order of orders) {
      const rule: StoredRule = { order, key: order };
      expect(group.starts(rule)).toEqual(['a']);
      group.workers.take(ruled(rule))?.end?.(false);
      expect([order, ...group.starts(rule, 2)]).toEqual([order, 'b', 'a']);
    }
  });

  it('keeps each key on a node, and moves only the keys of a lost node', () => {
    const nodes = ['n1', 'n2', 'n3', 'n4'];
    const group = new Group(...nodes);
    const place = () => Array.from({ length: 1_024 }, (_, slot) => group.starts({ order: 'HASH', slot })[0] ?? '');
    const before = place();
    for (const node of nodes) {
      const share = before.filter((each) => each === node).length;
      expect(share).toBeGreaterThan(190);
      expect(share).toBeLessThan(320);
    }
    group.leave('n2');
    const after = place();
    before.forEach((node, slot) => expect(after[slot] === node).toBe(node !== 'n2'));
  });

  it('goes to the node with the fewest starts, or with the oldest last start', () => {
    const group = new Group('a', 'b');
    expect(group.starts({ order: 'LEAST_USED', key: 'k' }, 3)).toEqual(['a', 'b', 'a']);
    // A new node is not flooded with as many jobs as the others have started before.
    group.join('new');
    expect(group.starts({ order: 'LEAST_USED', key: 'k' }, 4)).toEqual(['new', 'b', 'a', 'new']);
    group.at('b').credits = 0;
    expect(group.starts({ order: 'LONGEST_UNUSED', key: 'k' }, 4)).toEqual(['a', 'new', 'a', 'new']);
    group.at('b').credits = 1;
    expect(group.starts({ order: 'LONGEST_UNUSED', key: 'k' }, 2)).toEqual(['b', 'a']);
  });

  it('goes to the node with the most free slots, then to the one with the lowest load', () => {
    const group = new Group();
    group.join('busy', { credits: 1 });
    group.join('hot', { load: 0.9 });
    group.join('idle', { load: 0.1 });
    expect(group.starts({ order: 'LEAST_LOADED' })).toEqual(['idle']);
    group.at('idle').credits = 0;
    expect(group.starts({ order: 'LEAST_LOADED' })).toEqual(['hot']);
  });

  it('reaches every node when the order is random', () => {
    const group = new Group('a', 'b', 'c');
    const starts = group.starts({ order: 'RANDOM' }, 300);
    for (const node of ['a', 'b', 'c']) expect(starts.filter((each) => each === node).length).toBeGreaterThan(70);
  });

  it('prefers nodes, runs only on them, or avoids them', () => {
    const group = new Group('a', 'b', 'c');
    expect(group.starts({ nodes: ['c'] }, 2)).toEqual(['c', 'c']);
    group.at('c').credits = 0;
    expect(group.starts({ nodes: ['c'], order: 'LAST' })).toEqual(['b']);
    expect(group.starts({ nodes: ['c'], onlyNodes: true })).toEqual([undefined]);
    expect(group.starts({ nodes: ['c'], wait: true })).toEqual([undefined]);
    group.leave('c');
    expect(group.starts({ nodes: ['c'], onlyNodes: true })).toEqual([undefined]);
    expect(group.starts({ nodes: ['c'], wait: true, order: 'FIRST' })).toEqual(['a']);
    expect(group.starts({ notNodes: ['a', 'x'] }, 2)).toEqual(['b', 'b']);
  });

  it('goes only to nodes that have all its tags', () => {
    const group = new Group('plain');
    group.join('gpu', { tags: new Set(['gpu']) });
    group.join('both', { tags: new Set(['gpu', 'zone=eu']) });
    expect(group.starts({ tags: ['gpu', 'zone=eu'] }, 2)).toEqual(['both', 'both']);
    expect(group.starts({ tags: ['gpu'], order: 'LAST' })).toEqual(['gpu']);
    expect(group.starts({ tags: ['tpu'] })).toEqual([undefined]);
  });

  it('gives shards only to workers that know of them', () => {
    const group = new Group('old');
    expect(group.starts({ shards: true })).toEqual([undefined]);
    group.join('new', { cutsJobs: true });
    expect(group.starts({ shards: true }, 2)).toEqual(['new', 'new']);
  });

  it('never exceeds the maximum of jobs with its key on a node', () => {
    const group = new Group('a', 'b');
    const rule: StoredRule = { maxPerNode: 1, key: 'k', order: 'FIRST' };
    const [first, second] = [group.workers.take(ruled(rule)), group.workers.take(ruled(rule))];
    expect([first?.worker.identity.nodeId, second?.worker.identity.nodeId]).toEqual(['a', 'b']);
    expect(group.starts(rule)).toEqual([undefined]);
    expect(group.starts({ ...rule, key: 'other' })).toEqual(['a']);
    // The start on b is committed, so the attempt counts from now on.
    group.at('b').executions.add(ruled(rule) as never);
    second?.end?.(true);
    first?.end?.(false);
    expect(group.starts(rule)).toEqual(['a']);
    group.at('a').credits = 0;
    expect(group.starts(rule)).toEqual([undefined]);
  });
});

describe('the demand of a job', () => {
  it('is only its type, unless a free worker may have to leave the job to others', () => {
    for (const free of [{ order: 'FIRST' }, { order: 'HASH', slot: 3 }, { nodes: ['a'] }] satisfies StoredRule[])
      expect(demandOf(ruled(free))).toBe('a');
    const binding: StoredRule[] = [
      { order: 'FIRST', wait: true },
      { nodes: ['a'], onlyNodes: true },
      { notNodes: ['a'] },
      { tags: ['t'] },
      { maxPerNode: 1, key: 'k' },
    ];
    const demands = binding.map((rule) => demandOf(ruled(rule)));
    expect(new Set(demands).size).toBe(binding.length);
    expect(demands.map(readDemand)).toEqual(binding.map(ruled));
  });

  it('is met by workers that are free and may run the job', () => {
    const group = new Group('a');
    group.join('b', { types: new Set(['a']) });
    const only = (node: string) => demandOf(ruled({ nodes: [node], onlyNodes: true }));
    expect(group.workers.freeDemands([only('a'), only('b'), only('c'), 'x']).toSorted()).toEqual(
      ['a', only('a'), only('b'), 'x'].toSorted(),
    );
    group.at('a').credits = 0;
    expect(group.workers.freeDemands([only('a'), only('b')]).toSorted()).toEqual(['a', only('b')].toSorted());
  });
});
