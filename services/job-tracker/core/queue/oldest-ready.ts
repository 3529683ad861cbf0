import { compareReady } from '../../store/ready-key.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { GroupQueue, OwnedGroups } from './owned-groups.ts';

/** Maximum number of priorities that one read compares. Each costs two index lookups. */
const maxPriorities = 1_000;
const maxReadsPerRound = 20;

/**
 * Returns when the oldest ready row of a group became due, whatever its priority, or undefined if none is ready. Reads
 * memory only.
 */
export function oldestReadyAt({ ready, readyCount, oldestStored }: GroupQueue): number | undefined {
  const inMemory = ready.oldestDueAt();
  if (ready.whole || readyCount === 0 || oldestStored === undefined) return inMemory;
  // Up to the boundary memory knows better: the row may have started since it was read.
  if (ready.boundary !== undefined && compareReady(oldestStored, ready.boundary) <= 0) return inMemory;
  return Math.min(inMemory ?? Infinity, oldestStored.dueAt);
}

/** Finds the oldest ready row of the groups whose backlog does not fit into memory, where low priorities starve unseen. */
export class OldestReady {
  readonly #groups: OwnedGroups;
  readonly #store: WithStatus<'oldestReady'>;
  /** The groups whose turn is still to come in this pass. */
  #pending: GroupQueue[] = [];
  #reading = false;

  constructor(groups: OwnedGroups, store: WithStatus<'oldestReady'>) {
    this.#groups = groups;
    this.#store = store;
  }

  /** Updates `oldestStored` of the next groups. Call this every second. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#reading) return;
    this.#reading = true;
    if (this.#pending.length === 0) this.#beginPass();
    try {
      for (const group of this.#pending.splice(0, maxReadsPerRound))
        group.oldestStored = await this.#store.status.oldestReady(group.name, maxPriorities);
    } catch {
      // The last values stay, and the health of the store reports the failure.
    } finally {
      this.#reading = false;
    }
  }

  #beginPass(): void {
    for (const group of this.#groups.groups.values()) {
      if (group.ready.whole || group.readyCount === 0) group.oldestStored = undefined;
      else this.#pending.push(group);
    }
  }
}
