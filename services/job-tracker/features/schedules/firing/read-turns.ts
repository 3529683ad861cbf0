/**
 * Limits how many reads run at once. Readers get their turn in the order in which they asked, so none waits forever.
 */
export class ReadTurns<T> {
  readonly #waiting = new Set<T>();
  #free: number;

  constructor(atOnce: number) {
    this.#free = atOnce;
  }

  /** Queues the readers that want to read, and returns those whose turn it is. Each of their reads calls `end`. */
  take(readers: Iterable<T>, wants: (reader: T) => boolean): T[] {
    for (const reader of readers) if (wants(reader)) this.#waiting.add(reader);
    const taken: T[] = [];
    for (const reader of this.#waiting) {
      if (taken.length === this.#free) break;
      this.#waiting.delete(reader);
      if (wants(reader)) taken.push(reader);
    }
    this.#free -= taken.length;
    return taken;
  }

  /** Makes room for another read. */
  end(): void {
    this.#free++;
  }
}
