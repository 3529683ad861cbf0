/** Whether the task with this handle was sent ahead. Those count down from -1, and all others up from 1. */
export function isAhead(handle: number): boolean {
  return handle < 0;
}

/**
 * Decides between the two threads of a worker whether a task begins or goes back to the tracker. Tasks begin in the order
 * of their handles, so one shared number is enough: the last handle that either thread has claimed. It wraps at 32 bits.
 * Tasks that were sent ahead have a second such number.
 */
export class TaskClaims {
  /** The memory that both threads share. */
  readonly shared: Int32Array;

  constructor(shared: Int32Array = new Int32Array(new SharedArrayBuffer(8))) {
    this.shared = shared;
  }

  /** A number that changes with each claim of a task that has a slot. */
  get position(): number {
    return Atomics.load(this.shared, 0);
  }

  /** Whether the task has begun or was withdrawn. */
  isClaimed(handle: number): boolean {
    return ((Math.abs(handle) - Atomics.load(this.shared, Number(isAhead(handle)))) | 0) <= 0;
  }

  /** Claims the next task for its runner. Returns false if it was withdrawn, and must not begin. */
  begin(handle: number): boolean {
    return this.#claimThrough(handle) > 0;
  }

  /** Withdraws the tasks of its kind up to this one that have not begun, and returns their handles. */
  withdraw(lastHandle: number): number[] {
    const count = this.#claimThrough(lastHandle);
    return Array.from({ length: count }, (_, at) => lastHandle - Math.sign(lastHandle) * (count - 1 - at));
  }

  /** Returns the number of tasks that this has claimed. */
  #claimThrough(handle: number): number {
    const [index, number] = [Number(isAhead(handle)), Math.abs(handle)];
    for (let expected = (number - 1) | 0; ;) {
      const found = Atomics.compareExchange(this.shared, index, expected, number);
      const count = (number - found) | 0;
      if (found === expected || count <= 0) return Math.max(count, 0);
      expected = found;
    }
  }
}
