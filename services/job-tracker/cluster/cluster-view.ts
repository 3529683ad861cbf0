import type { ClusterMap } from '../../../shared/grpc/generated/lts/v1/ClusterMap.ts';
import type { Assignment } from './assign.ts';

/** The newest assignment that this tracker knows, as clients and workers see it. */
export class ClusterView {
  #assignment: Assignment | undefined;
  #version = 0;
  #stale = false;
  #isUnconfirmed = false;
  readonly #listeners = new Set<() => void>();
  /** Versions of the time zone rules of the registered trackers, by incarnation. Unknown ones are left out. */
  tzdata: ReadonlyMap<string, string> = new Map();
  /** The releases of all registered trackers. */
  versions: readonly { nodeId: string; version: string }[] = [];

  /** Takes an assignment with the version of its document. */
  update(assignment: Assignment, version: number): void {
    this.#assignment = assignment;
    this.#version = version;
    for (const listener of this.#listeners) listener();
  }

  /** Whether the map may be out of date without this tracker noticing. It is then not served to others. */
  get stale(): boolean {
    return this.#stale;
  }

  /** Whether other trackers may know better, because this one has no map yet, or reaches neither registry nor store. */
  get isUnconfirmed(): boolean {
    return this.#isUnconfirmed || this.#version === 0;
  }

  /** Marks the map as stale while the tracker neither reaches the registry nor owns a partition. */
  judge(reachesRegistry: boolean, ownsAny: boolean, reachesStore = true): void {
    const stale = this.#version > 0 && !reachesRegistry && !ownsAny;
    const isUnconfirmed = !reachesRegistry && !reachesStore;
    if (stale === this.#stale && isUnconfirmed === this.#isUnconfirmed) return;
    this.#isUnconfirmed = isUnconfirmed;
    this.#stale = stale;
    for (const listener of this.#listeners) listener();
  }

  get assignment(): Assignment | undefined {
    return this.#assignment;
  }

  /** Returns the address of a partition's owner, or "" while there is none. */
  ownerOf(partition: number): string {
    const nodeId = this.#assignment?.owners[partition];
    return this.#assignment?.trackers.find((tracker) => tracker.nodeId === nodeId)?.address ?? '';
  }

  /** Returns the addresses of the other trackers that own a partition. */
  ownersBeside(nodeId: string): string[] {
    const { trackers = [], owners = [] } = this.#assignment ?? {};
    const owning = new Set(owners);
    return trackers
      .filter((tracker) => tracker.nodeId !== nodeId && owning.has(tracker.nodeId))
      .map(({ address }) => address);
  }

  get map(): ClusterMap {
    const { leader, trackers = [], owners = [] } = this.#assignment ?? {};
    return {
      version: this.#version,
      partitions: owners.length,
      trackers: trackers.map(({ nodeId, address, isUnreached }) => ({
        node_id: nodeId,
        address,
        leader: nodeId === leader?.nodeId,
        ...(isUnreached && { unreached: true }),
      })),
      owners: owners.flatMap((nodeId, partition) => (nodeId === '' ? [] : [{ partition, node_id: nodeId }])),
    };
  }

  /** Calls the listener at each newer map and each change of its state. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
