import { partPrefixOf, prefixOf } from '../../../../../shared/workflow/part-id.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import type { KeyHold } from '../../../store/key-store.ts';

type Groups = Pick<OwnedGroups, 'partitionOf' | 'executions' | 'runningParts'>;

interface Watched {
  hold: KeyHold;
  /** Whether the hold was found in the store. A tracker of 0.24.0 may then have started its run without removing it. */
  isInherited: boolean;
}

/**
 * Watches the runs that hold their key between two attempts (`KeyHold`), and asks for a hold to be freed whenever the last
 * part of its run may have ended. The store decides whether it has. Parts have the group of their run, so this owner sees
 * all their ends and need not poll. A run stays here until it ends, although its next start removes its hold.
 */
export class LiveHolds {
  readonly #groups: Groups;
  readonly #askToFree: (hold: KeyHold) => void;
  readonly #byRun = new Map<string, Watched>();
  /** The same holds, by the prefix of their parts' ids. A run that loses a shared prefix keeps its hold until its next start. */
  readonly #byPrefix = new Map<string, Watched>();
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
  add(hold: KeyHold, { isInherited = false }: { isInherited?: boolean } = {}): void {
    const watched = { hold, isInherited };
    this.#byRun.set(hold.id, watched);
    this.#byPrefix.set(partPrefixOf(hold.id), watched);
    void this.#askWhenPartsStop(hold);
  }

  /** Stops watching a run. */
  delete(runId: string): void {
    if (this.#byRun.delete(runId)) this.#byPrefix.delete(partPrefixOf(runId));
  }

  dropped(partitions: readonly number[]): void {
    for (const { hold } of this.#byRun.values())
      if (partitions.includes(this.#groups.partitionOf(hold.nodeGroup))) this.delete(hold.id);
  }

  /** Handles the end of any run, which may be watched, or be a part of a watched one. Returns whether it may leave its hold behind. */
  ended(id: string, wasQueued: boolean): boolean {
    if (this.#byRun.size === 0) return false;
    const parent = this.#byPrefix.get(prefixOf(id));
    if (parent !== undefined && (parent.isInherited || !this.#groups.executions.has(parent.hold.id)))
      void this.#askWhenPartsStop(parent.hold);
    const own = this.#byRun.get(id);
    this.delete(id);
    return own !== undefined && (own.isInherited || wasQueued);
  }

  async #askWhenPartsStop(hold: KeyHold): Promise<void> {
    if (this.#awaiting.has(hold.id)) return;
    this.#awaiting.add(hold.id);
    await this.#groups.runningParts.stopped(hold.id);
    this.#awaiting.delete(hold.id);
    if (this.has(hold.id)) this.#askToFree(hold);
  }
}
