/** A group with more keys than this forgets all of them. */
const maxKeys = 10_000;

/**
 * The keys of a group that probably have held runs. The store would refuse to start their next job in its admit, so no slot is
 * reserved for it. This is only a guess: a wrong one costs time, and the next job of the key corrects it.
 */
export class QueuedKeys {
  /** The arrival of the last admit that was held, by key. */
  readonly #lastHeld = new Map<string, number>();

  has(key: string | undefined): boolean {
    return key !== undefined && this.#lastHeld.has(key);
  }

  held(key: string, seq: number): void {
    if (this.#lastHeld.size >= maxKeys) this.#lastHeld.clear();
    this.#lastHeld.set(key, seq);
  }

  released(key: string, seq: number): void {
    if (seq >= (this.#lastHeld.get(key) ?? Infinity)) this.#lastHeld.delete(key);
  }
}
