import { invalidField, LtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import type { AssignedTracker } from './assign.ts';
import { type DrainedNodes, isDrained, isLeaving } from './drained-nodes.ts';

/** The nodes that can be drained. */
export interface DrainableNodes {
  trackers(): readonly AssignedTracker[];
  /** Returns the node ids of the workers that this tracker knows. */
  workers(): Iterable<string>;
}

/** Drains and undrains nodes for users. The last tracker is not drained, so that partitions keep an owner. */
export class NodeDrain {
  readonly #drained: DrainedNodes;
  readonly #nodes: DrainableNodes;

  constructor(drained: DrainedNodes, nodes: DrainableNodes) {
    this.#drained = drained;
    this.#nodes = nodes;
  }

  /** Returns whether the node was not drained before. Rejects with NOT_FOUND, LAST_TRACKER or REGISTRY_UNAVAILABLE. */
  async drain(nodeId: string): Promise<boolean> {
    check(nodeId);
    const trackers = this.#nodes.trackers();
    const known = [...new Set([...trackers.map((tracker) => tracker.nodeId), ...this.#nodes.workers()])];
    if (!known.includes(nodeId))
      throw new LtsError('NOT_FOUND', `there is no tracker or worker ${quoted(nodeId)}; known are ${names(known)}`);
    const others = trackers.filter((tracker) => tracker.nodeId !== nodeId);
    return this.#drained.drain(nodeId, (already) => {
      const isTracker = others.length < trackers.length;
      if (
        !isTracker ||
        others.some((tracker) => !isDrained(already, tracker.nodeId) && !isLeaving(already, tracker.incarnation))
      )
        return;
      throw new LtsError(
        'LAST_TRACKER',
        `${quoted(nodeId)} is the last tracker that takes partitions; start another one, or undrain one, then drain it`,
      );
    });
  }

  /** Returns whether the node was drained before. Rejects with NOT_FOUND or REGISTRY_UNAVAILABLE. */
  async undrain(nodeId: string): Promise<boolean> {
    check(nodeId);
    const undrained = await this.#drained.undrain(nodeId);
    if (
      undrained ||
      this.#nodes.trackers().some((tracker) => tracker.nodeId === nodeId) ||
      [...this.#nodes.workers()].includes(nodeId)
    )
      return undrained;
    throw new LtsError(
      'NOT_FOUND',
      `${quoted(nodeId)} is not drained; drained nodes: ${names(this.#drained.byUser.map((node) => node.nodeId))}`,
    );
  }

  /** Whether the drains of trackers have no effect, because no other tracker exists. */
  get ignored(): boolean {
    const trackers = this.#nodes.trackers();
    return (
      trackers.some(({ nodeId }) => this.#drained.has(nodeId)) &&
      trackers.every(({ nodeId, incarnation }) => this.#drained.has(nodeId) || this.#drained.isLeaving(incarnation))
    );
  }
}

const maxListedNodes = 50;

function names(ids: readonly string[]): string {
  if (ids.length === 0) return 'none';
  return `${ids.toSorted().slice(0, maxListedNodes).join(', ')}${ids.length > maxListedNodes ? ` and ${ids.length - maxListedNodes} more` : ''}`;
}

function check(nodeId: string): void {
  if (nodeId === '' || nodeId.length > 128 || nodeId.includes('\0'))
    throw invalidField(
      'node_id',
      `node_id is ${quoted(nodeId)}; use the id that lts node list shows, 1 to 128 characters`,
    );
}
