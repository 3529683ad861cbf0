/** Flow-control credits of one stream. They end with it. */
export class StreamCredits {
  /** Total number of tasks that the tracker was allowed to send on this stream. */
  granted = 0;
  /** Number of tasks received. */
  received = 0;

  #closed = false;

  /** Number of tasks that the tracker may still send. It is negative while tasks have come ahead of their grants. */
  get unused(): number {
    return this.granted - this.received;
  }

  /**
   * Grants free slots. Returns the new total, or undefined if there is nothing to send. While the tracker can still
   * send more than half of what this worker takes, further grants wait and are sent together.
   *
   * Invariant: running tasks and unused credits together never exceed `slots`.
   */
  grant(slots: number, running: number): number | undefined {
    const free = slots - running - this.unused;
    if (free <= 0 || this.unused * 2 > slots) return undefined;
    this.granted += free;
    return this.granted;
  }

  /** Stops accepting tasks, whatever was granted. Returns false if it was already closed. */
  close(): boolean {
    const wasOpen = !this.#closed;
    this.#closed = true;
    return wasOpen;
  }
}
