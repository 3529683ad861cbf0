import { lruCache } from '../../../../shared/lru-cache.ts';
import type { PlacementRule } from '../../store/placement-rule.ts';
import { NodeResources } from './node-resources.ts';
import type { Worker } from './worker.ts';

/** Maximum number of remembered keys. */
const maxKeys = 10_000;
/** Maximum number of remembered nodes of a key. */
const maxNodes = 1_000;

interface Starts {
  count: number;
  /** Number of the last start among all starts with the key. */
  last: number;
}

/** The starts of jobs with one key. */
interface KeyUsage {
  /** Number of the last start. */
  starts: number;
  lastNode: string;
  byNode: Map<string, Starts>;
}

/** Callback for when the start is stored or has failed. */
export type EndStart = (started: boolean) => void;

/**
 * Counts which nodes of a group have started which jobs, for placements that depend on it. Each new owner of the group
 * counts from zero.
 */
export class NodeUsage {
  readonly resources = new NodeResources();
  readonly #keys = lruCache<string, KeyUsage>(maxKeys);
  /** Starts that are being committed, by key and node. */
  readonly #underWay = new Map<string, number>();
  readonly #workers: ReadonlySet<Worker>;
  #draws = 0;

  constructor(workers: ReadonlySet<Worker>) {
    this.#workers = workers;
  }

  /** Returns the node that last started a job with the key, or '' if none did. */
  lastNode(key = ''): string {
    return this.#keys.get(key)?.lastNode ?? '';
  }

  /**
   * Returns the number of starts on a node. A new node counts as the least used of the others, so that it is not
   * flooded.
   */
  starts(key = '', nodeId: string, others: readonly Worker[]): number {
    const byNode = this.#keys.get(key)?.byNode;
    const known = byNode?.get(nodeId);
    if (byNode === undefined || known !== undefined) return known?.count ?? 0;
    const counts = others.flatMap(({ identity }) => byNode.get(identity.nodeId)?.count ?? []);
    return counts.length === 0 ? 0 : Math.min(...counts);
  }

  /** Returns the number of the last start on a node, or 0 if there was none. */
  lastStart(key = '', nodeId: string): number {
    return this.#keys.get(key)?.byNode.get(nodeId)?.last ?? 0;
  }

  /** Counts the jobs with the key that a node has now, including those of a lost process that may return. */
  running(key = '', nodeId: string): number {
    let running = this.#underWay.get(placeOf(key, nodeId)) ?? 0;
    for (const { identity, executions } of this.#workers) {
      if (identity.nodeId !== nodeId) continue;
      for (const { policy } of executions) if (policy.placement?.key === key) running++;
    }
    return running;
  }

  /** Returns another number at each call. Every group gets the same sequence. */
  draw(): number {
    return ++this.#draws;
  }

  /** Counts a start on a node. A failed start is taken back, unless others followed it. */
  begin({ order, key, resources }: PlacementRule, nodeId: string, others: readonly Worker[]): EndStart | undefined {
    const endBooking = resources && this.resources.begin(resources, nodeId);
    if (key === undefined) return endBooking;
    const ends: EndStart[] = endBooking ? [endBooking] : [];
    ends.push(this.#beginRun(placeOf(key, nodeId)));
    if (order === 'TURN' || order === 'LEAST_USED' || order === 'LONGEST_UNUSED')
      ends.push(this.#count(key, nodeId, others));
    return (started) => ends.forEach((end) => end(started));
  }

  #beginRun(place: string): EndStart {
    this.#underWay.set(place, (this.#underWay.get(place) ?? 0) + 1);
    return () => {
      const left = (this.#underWay.get(place) ?? 0) - 1;
      if (left > 0) this.#underWay.set(place, left);
      else this.#underWay.delete(place);
    };
  }

  #count(key: string, nodeId: string, others: readonly Worker[]): EndStart {
    const count = this.starts(key, nodeId, others);
    const usage = this.#keys.get(key) ?? { starts: 0, lastNode: '', byNode: new Map<string, Starts>() };
    this.#keys.set(key, usage);
    const before = { lastNode: usage.lastNode, last: usage.byNode.get(nodeId)?.last ?? 0 };
    const number = ++usage.starts;
    const starts: Starts = { count: count + 1, last: number };
    // Moves the entry to the end, because the newest one comes last.
    usage.byNode.delete(nodeId);
    usage.byNode.set(nodeId, starts);
    if (usage.byNode.size > maxNodes) usage.byNode.delete(usage.byNode.keys().next().value ?? '');
    usage.lastNode = nodeId;
    return (started) => {
      if (started) return;
      const now = usage.byNode.get(nodeId) ?? starts;
      now.count--;
      if (now.last === number) now.last = before.last;
      if (usage.starts === number) usage.lastNode = before.lastNode;
    };
  }
}

function placeOf(key: string, nodeId: string): string {
  return `${nodeId} ${key}`;
}
