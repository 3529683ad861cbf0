import type { StoredEntry } from '../../../shared/failstore/entry.ts';
import { unknownField } from '../../../shared/job/unknown-field.ts';
import { orderKeyOfEntry, splitKey } from './entries.ts';
import type { PoisonSearch } from './poison-search.ts';

/** Number of order keys that may find a full backlog in one pass. After that, a refusal holds its whole group. */
const maxFullKeys = 500;

/**
 * One pass over the entries of the FailStore. An entry that cannot go now holds the later entries of its task and of its
 * order key until the next pass.
 *
 * A batch has each task once. It may have many entries of an order key, or a busy key would never catch up: a tracker
 * admits a batch in order, and a full backlog refuses the end of it. An entry that may be put off for a reason of its
 * own is the last of its order key in the batch.
 */
export class Pass {
  /** Number of entries that were accepted, or refused permanently. */
  sent = 0;
  readonly #heldGroups = new Set<string>();
  readonly #heldTasks = new Set<string>();
  readonly #heldOrderKeys = new Set<string>();
  /** Order keys that found the backlog full. A group stands for its entries without an order key. */
  readonly #full = new Set<string>();

  /** Selects the entries that may be sent now, up to each group's share. */
  select(entries: readonly StoredEntry[], poison: PoisonSearch, now: number): StoredEntry[] {
    const tasks = new Set<string>();
    const endedOrderKeys = new Set<string>();
    /** Number of selected entries and their limit, by group. */
    const taken = new Map<string, { count: number; room: number }>();
    const chosen = entries.filter((entry) => {
      const { nodeGroup } = splitKey(entry.key);
      if (this.#heldGroups.has(nodeGroup)) return false;
      const orderKey = orderKeyOfEntry(entry);
      const isBehind = orderKey !== undefined && (this.#heldOrderKeys.has(orderKey) || endedOrderKeys.has(orderKey));
      if (isBehind || this.#heldTasks.has(entry.key) || this.#full.has(orderKey ?? nodeGroup)) {
        this.hold(entry, orderKey);
        return false;
      }
      const group = taken.getOrInsert(nodeGroup, { count: 0, room: Infinity });
      const room = Math.min(group.room, poison.room(nodeGroup, entry.id, group.count, now));
      if (tasks.has(entry.key) || room === 0) {
        this.hold(entry, orderKey);
        return false;
      }
      tasks.add(entry.key);
      if (orderKey !== undefined && (entry.tries > 0 || unknownField(entry.body) !== undefined))
        endedOrderKeys.add(orderKey);
      group.count++;
      group.room = room - 1;
      return true;
    });
    for (const [group, { count }] of taken) if (count === 0) poison.resume(group);
    return chosen;
  }

  /** Holds the later entries of the entry's task and order key. */
  hold(entry: StoredEntry, orderKey: string | undefined): void {
    this.#heldTasks.add(entry.key);
    if (orderKey !== undefined) this.#heldOrderKeys.add(orderKey);
  }

  holdGroup(nodeGroup: string): void {
    this.#heldGroups.add(nodeGroup);
  }

  /** Holds the entries that a full backlog would refuse as well. It may still take those of other keys. */
  holdFull(nodeGroup: string, orderKey: string | undefined): void {
    if (this.#full.add(orderKey ?? nodeGroup).size > maxFullKeys) this.holdGroup(nodeGroup);
  }
}
