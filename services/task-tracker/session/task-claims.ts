/**
 * Decides between the two threads of a worker whether a task begins or goes back to the tracker. Tasks begin in the order
 * of their handles, so one shared number is enough: the last handle that either thread has claimed. It wraps at 32 bits.
 */
export class TaskClaims {
  /** The memory that both threads share. */
  readonly shared: Int32Array;

  constructor(shared: Int32Array = new Int32Array(new SharedArrayBuffer(4))) {
    this.shared = shared;
  }

  /** A number that changes with each claim. */
  get position(): number {
    return Atomics.load(this.shared, 0);
  }

  /** Claims the next task for its runner. Returns false if it was withdrawn, and must not begin. */
  begin(handle: number): boolean {
    let expected = (handle - 1) | 0;
    for (;;) {
      const found = Atomics.compareExchange(this.shared, 0, expected, handle);
      if (found === expected) return true;
      if (((handle - found) | 0) <= 0) return false;
      // An exception has skipped earlier tasks.
      expected = found;
    }
  }

  /** Withdraws all tasks that have not begun, and returns their handles. */
  withdraw(lastHandle: number): number[] {
    const count = (lastHandle - Atomics.exchange(this.shared, 0, lastHandle)) | 0;
    return Array.from({ length: count }, (_, at) => lastHandle - count + 1 + at);
  }
}
