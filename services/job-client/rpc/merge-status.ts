import type { Node__Output } from '../../../shared/grpc/generated/lts/v1/Node.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';

const absentStates = ['NODE_STATE_LOST', 'NODE_STATE_GONE'];
const nodeKindOrder = ['NODE_KIND_JOB_TRACKER', 'NODE_KIND_TASK_TRACKER', 'NODE_KIND_JOB_CLIENT', 'NODE_KIND_GATEWAY'];

/**
 * Merges the nodes that several trackers report. Each tracker knows most about itself. A moving worker may be reported
 * twice for a moment. A receiver connects to each tracker and counts once, with all its results in flight. Trackers
 * that did not answer, listed in `missing` by host:port, are known from the others only.
 */
export function mergeNodes(lists: readonly (readonly Node__Output[])[], missing: readonly string[]): Node__Output[] {
  const byName = new Map<string, Node__Output>();
  for (const node of lists.flat()) {
    // A restarted gateway has the FailStore of its earlier process, and replaces it.
    const origin = node.kind === 'NODE_KIND_GATEWAY' ? node.host : node.incarnation;
    const name = JSON.stringify([node.kind, origin, node.node_id, node.node_group]);
    const known = byName.get(name);
    byName.set(name, known === undefined ? node : mergeNode(known, node));
  }
  const shown = [...byName.values()].map((node): Node__Output =>
    node.kind === 'NODE_KIND_JOB_TRACKER' && missing.includes(node.address)
      ? { ...node, state: 'NODE_STATE_UNREACHABLE' }
      : node,
  );
  return shown.toSorted(
    (a, b) =>
      nodeKindOrder.indexOf(a.kind) - nodeKindOrder.indexOf(b.kind) ||
      compare(a.node_group, b.node_group) ||
      compare(a.node_id, b.node_id),
  );
}

function mergeNode(a: Node__Output, b: Node__Output): Node__Output {
  if (a.kind === 'NODE_KIND_JOB_CLIENT')
    return {
      ...a,
      running: a.running + b.running,
      since: Math.min(a.since, b.since),
      ...(b.master ? { master: true, master_token: b.master_token } : {}),
    };
  const lost = absentStates.indexOf(a.state) > absentStates.indexOf(b.state);
  return lost || (a.pid === 0 && b.pid !== 0) ? b : a;
}

/** Merges the queues. One tracker owns each group, and owed results come from the store that all share. */
export function mergeQueues(lists: readonly (readonly Queue__Output[])[]): Queue__Output[] {
  const byGroup = new Map<string, Queue__Output>();
  for (const queue of lists.flat()) {
    const known = byGroup.get(queue.node_group);
    byGroup.set(queue.node_group, known === undefined ? queue : mergeQueue(known, queue));
  }
  return [...byGroup.values()].toSorted((a, b) => compare(a.node_group, b.node_group));
}

function mergeQueue(a: Queue__Output, b: Queue__Output): Queue__Output {
  return {
    // Only the owner has the optional fields.
    ...b,
    ...a,
    waiting: a.waiting + b.waiting,
    held_by_key: a.held_by_key + b.held_by_key,
    ...((a.in_backoff ?? b.in_backoff) !== undefined && { in_backoff: Math.max(a.in_backoff ?? 0, b.in_backoff ?? 0) }),
    declared_rules: [...a.declared_rules, ...b.declared_rules],
    declared_limits: { ...a.declared_limits, ...b.declared_limits },
    has_keys: a.has_keys || b.has_keys,
    ready: a.ready + b.ready,
    executing: a.executing + b.executing,
    oldest_ready_at:
      a.oldest_ready_at === 0 || b.oldest_ready_at === 0
        ? a.oldest_ready_at + b.oldest_ready_at
        : Math.min(a.oldest_ready_at, b.oldest_ready_at),
    workers: a.workers + b.workers,
    free_slots: a.free_slots + b.free_slots,
    feedback: Math.max(a.feedback, b.feedback),
    feedback_dead: Math.max(a.feedback_dead, b.feedback_dead),
    limits: a.limits ?? b.limits,
    feedback_unclaimed_since: Math.max(a.feedback_unclaimed_since, b.feedback_unclaimed_since),
  };
}

function compare(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
