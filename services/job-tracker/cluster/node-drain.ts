import { GroupSet } from '../../../shared/access/group-set.ts';
import { invalidField, LtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import type { AssignedTracker } from './assign.ts';
import { type Drain, type DrainedNodes, isDrained, isLeaving } from './drained-nodes.ts';

/** The nodes that can be drained. */
export interface DrainableNodes {
  trackers(): readonly AssignedTracker[];
  /** Returns the workers that this tracker knows. */
  workers(): readonly { nodeId: string; group: string }[];
}

const allGroups = new GroupSet(['*']);

/**
 * Drains and undrains nodes for users. The last tracker is not drained, so that partitions keep an owner. Workers choose
 * their ids, so the drain of a user who operates only some groups holds for no other node with that id.
 */
export class NodeDrain {
  readonly #drained: DrainedNodes;
  readonly #nodes: DrainableNodes;

  constructor(drained: DrainedNodes, nodes: DrainableNodes) {
    this.#drained = drained;
    this.#nodes = nodes;
  }

  /** Returns whether the node was not drained before. Rejects with NOT_FOUND, LAST_TRACKER or REGISTRY_UNAVAILABLE. */
  async drain(nodeId: string, operated = allGroups): Promise<boolean> {
    check(nodeId);
    const known = this.#knownTo(operated);
    if (!known.includes(nodeId))
      throw new LtsError('NOT_FOUND', `there is no tracker or worker ${quoted(nodeId)}; known are ${names(known)}`);
    if (operated.isAll) return this.#drainEverywhere(nodeId);
    let isNew = false;
    for (const group of this.#groupsOf(nodeId).filter((each) => operated.has(each)))
      if (await this.#drained.drain({ nodeId, group, isLimited: true }, () => undefined)) isNew = true;
    return isNew;
  }

  #drainEverywhere(nodeId: string): Promise<boolean> {
    const trackers = this.#nodes.trackers();
    const others = trackers.filter((tracker) => tracker.nodeId !== nodeId);
    return this.#drained.drain({ nodeId, group: this.groupOf(nodeId) || undefined }, (already) => {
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

  /** Returns whether the node was drained before. Rejects with NOT_FOUND, NOT_PERMITTED or REGISTRY_UNAVAILABLE. */
  async undrain(nodeId: string, operated = allGroups): Promise<boolean> {
    check(nodeId);
    const isKnown = this.#knownTo(operated).includes(nodeId);
    if (!operated.isAll && (isKnown || operated.has(this.groupOf(nodeId))) && this.#drained.has(nodeId))
      throw new LtsError(
        'NOT_PERMITTED',
        `${quoted(nodeId)} was drained for the whole cluster; to end that needs the role operate in all groups`,
      );
    const mayEnd = ({ group = '', isLimited = false }: Drain): boolean =>
      operated.isAll || (isLimited && operated.has(group));
    const undrained = await this.#drained.undrain(nodeId, mayEnd);
    if (undrained || isKnown) return undrained;
    const drained = this.#drained.byUser.filter(mayEnd).map((node) => node.nodeId);
    throw new LtsError('NOT_FOUND', `${quoted(nodeId)} is not drained; drained nodes: ${names(drained)}`);
  }

  /** Returns the group of a worker that is connected or drained. Empty for other nodes, and if the id is in several groups. */
  groupOf(nodeId: string): string {
    const drains = this.#drained.byUser.filter((node) => node.nodeId === nodeId);
    const [only = '', ...others] = new Set([...this.#groupsOf(nodeId), ...drains.flatMap(({ group }) => group ?? [])]);
    return others.length === 0 ? only : '';
  }

  #groupsOf(nodeId: string): string[] {
    return this.#nodes.workers().flatMap((worker) => (worker.nodeId === nodeId ? [worker.group] : []));
  }

  #knownTo(operated: GroupSet): string[] {
    const workers = this.#nodes.workers().filter(({ group }) => operated.has(group));
    return [...new Set([...(operated.isAll ? this.#nodes.trackers() : []), ...workers].map(({ nodeId }) => nodeId))];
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
