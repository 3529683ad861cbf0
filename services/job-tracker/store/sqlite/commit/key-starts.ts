import { keyPhases } from '../../common/key-limit-columns.ts';
import { placesForAdmits, rankInKey } from '../../common/key-turn.ts';
import type { Admit } from '../../transitions.ts';
import type { Facts } from './facts-cache.ts';
import { factsOfKey } from './key-turns.ts';
import type { WriterState } from './writer-state.ts';

/** Decides which admits may use the slot that they bring, by the rule of key-store.ts. One object judges admits that are stored together. */
export class KeyStarts {
  readonly #w: WriterState;
  /** The places that the earlier admits have left, by group and key. */
  readonly #places = new Map<string, number>();
  /** The time from which a waiting row is due, by partition. */
  readonly #firstDue = new Map<number, number>();

  constructor(w: WriterState) {
    this.#w = w;
  }

  /** Whether an admit that is due starts. Call it for each of them, in their order. */
  allows({ start, createdAt }: Admit, { partition, groupId, limitKey: key }: Facts): boolean {
    if (key === undefined) return start !== undefined;
    const name = `${groupId}:${key}`;
    const isOffered = start !== undefined && this.#firstDueIn(partition) > createdAt;
    const places = isOffered ? (this.#places.get(name) ?? this.#storedPlaces(groupId, key, createdAt)) : 0;
    // An admit that is held leaves no place for those behind it.
    this.#places.set(name, places - 1);
    return places > 0;
  }

  #storedPlaces(groupId: number, key: string, now: number): number {
    const { facts, hasQueued } = factsOfKey(this.#w, groupId, key);
    return hasQueued ? 0 : placesForAdmits(facts, now);
  }

  #firstDueIn(partition: number): number {
    return this.#firstDue.getOrInsertComputed(partition, () => this.#w.keys.firstDue.get(partition) ?? Infinity);
  }
}

/** Puts a run that has started in its admit into the index of keys, if it has a key. */
export function startNewInKey(w: WriterState, facts: Facts): void {
  const { groupId, limitKey: key, priority, dueAt, taskId } = facts;
  if (key === undefined) return;
  w.keys.place.run(key, keyPhases.running, rankInKey(priority, 1), dueAt, groupId, taskId);
}
