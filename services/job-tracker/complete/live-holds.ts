import { partPrefixOf, prefixOf } from '../../../shared/workflow/part-id.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import type { KeyHold } from '../store/key-store.js';

type Groups = Pick<OwnedGroups, 'partitionOf' | 'executions' | 'runningParts'>;

/**
 * Watches the runs that hold their key between two attempts (`KeyHold`), and asks for a hold to be freed whenever the last
 * part of its run may have ended. The store decides whether it has. Parts have the group of their run, so this owner sees
 * all their ends and need not poll. A run stays here until it ends, although its next start removes its hold.
 */
export class LiveHolds {
  readonly #groups: Groups;
  readonly #askToFree: (hold: KeyHold) => void;
  readonly #byRun = new Map<string, KeyHold>();
  /** The same holds, by the prefix of their parts' ids. A run that loses a shared prefix keeps its hold until its next start. */
  readonly #byPrefix = new Map<string, KeyHold>();
  /** The ids of the runs whose parts on workers are awaited. */
  readonly #awaiting = new Set<string>();

  constructor(groups: Groups, askToFree: (hold: KeyHold) => void) {
    this.#groups = groups;
    this.#askToFree = askToFree;
  }

  has(runId: string): boolean {
    return this.#byRun.has(runId);
  }

  /** Watches a hold. Its parts may have ended already. */
  add(hold: KeyHold): void {
    this.#byRun.set(hold.id, hold);
    this.#byPrefix.set(partPrefixOf(hold.id), hold);
    void this.#askWhenPartsStop(hold);
  }

  /** Stops watching a run, and returns whether it was watched. */
  delete(runId: string): boolean {
    if (this.#byRun.size === 0 || !this.#byRun.delete(runId)) return false;
    this.#byPrefix.delete(partPrefixOf(runId));
    return true;
  }

  dropped(partitions: readonly number[]): void {
    for (const { id, nodeGroup } of this.#byRun.values())
      if (partitions.includes(this.#groups.partitionOf(nodeGroup))) this.delete(id);
  }

  /** Handles the end of any run, which may be a part of a watched one. */
  partEnded(id: string): void {
    const hold = this.#byPrefix.size === 0 ? undefined : this.#byPrefix.get(prefixOf(id));
    if (hold !== undefined && !this.#groups.executions.has(hold.id)) void this.#askWhenPartsStop(hold);
  }

  async #askWhenPartsStop(hold: KeyHold): Promise<void> {
    if (this.#awaiting.has(hold.id)) return;
    this.#awaiting.add(hold.id);
    await this.#groups.runningParts.stopped(hold.id);
    this.#awaiting.delete(hold.id);
    if (this.has(hold.id)) this.#askToFree(hold);
  }
}
