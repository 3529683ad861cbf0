/**
 * Callbacks that wait for a change, by kind and path, on one connection. The library gets one function per kind and
 * path, because its emitters warn above ten, and a change must be reported once.
 */
export class PathWatchers {
  readonly #entries = new Map<string, { callbacks: Set<() => void>; fire: () => void }>();

  /** Adds a callback and returns the watcher for the library, which calls each callback added so far once. */
  add(key: string, callback: () => void): () => void {
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      const callbacks = new Set<() => void>();
      const fire = (): void => {
        if (this.#entries.get(key)?.callbacks === callbacks) this.#entries.delete(key);
        for (const call of callbacks) call();
        callbacks.clear();
      };
      entry = { callbacks, fire };
      this.#entries.set(key, entry);
    }
    entry.callbacks.add(callback);
    return entry.fire;
  }

  forget(callback: () => void): void {
    for (const { callbacks } of this.#entries.values()) callbacks.delete(callback);
  }

  clear(): void {
    for (const { callbacks } of this.#entries.values()) callbacks.clear();
    this.#entries.clear();
  }
}
