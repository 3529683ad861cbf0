export class RunningTakeovers {
  readonly #running = new Map<number, Promise<unknown>>();
  #failure: unknown;
  #wake = (): void => undefined;

  get size(): number {
    return this.#running.size;
  }

  has(partition: number): boolean {
    return this.#running.has(partition);
  }

  add(partitions: readonly number[], taken: Promise<void>): void {
    const ended = taken
      .catch((error: unknown) => (this.#failure = error))
      .finally(() => {
        for (const partition of partitions) this.#running.delete(partition);
      });
    for (const partition of partitions) this.#running.set(partition, ended);
  }

  /** Resolves when all current takeovers have ended, or at wake(). */
  async ended(): Promise<void> {
    await Promise.race([Promise.all(this.#running.values()), new Promise<void>((resolve) => (this.#wake = resolve))]);
  }

  /** Ends the wait, because there is something else to do. */
  wake(): void {
    this.#wake();
  }

  /** Throws once why one of them has failed since the last call. */
  check(): void {
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure;
  }
}
