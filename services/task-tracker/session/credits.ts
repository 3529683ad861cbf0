/** The credits of one stream. They die with it. */
export class StreamCredits {
  /** Told to the tracker: how many tasks it may send in all on this stream. */
  granted = 0;
  /** How many have come. */
  received = 0;

  #closed = false;

  /** Tasks that the tracker may still send. */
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

  /** Nothing is taken any more, whatever was granted. False: that was said before. */
  close(): boolean {
    const wasOpen = !this.#closed;
    this.#closed = true;
    return wasOpen;
  }
}
