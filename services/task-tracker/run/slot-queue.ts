import { isAhead, type TaskClaims } from '../session/task-claims.ts';

/**
 * The tasks that have not begun, and the slots of those that have. A task that was sent ahead waits for a free slot.
 * Any other came for a slot that was granted, and begins first.
 */
export class SlotQueue<Task extends { facts: { handle: number } }> {
  readonly #claims: TaskClaims;
  readonly #slots: number;
  readonly #granted: Task[] = [];
  readonly #ahead: Task[] = [];
  /** The handles of the runs that occupy a slot. */
  readonly #busy = new Set<number>();

  constructor(slots: number, claims: TaskClaims) {
    this.#slots = slots;
    this.#claims = claims;
  }

  add(task: Task): void {
    if (!isAhead(task.facts.handle)) return void this.#granted.push(task);
    // While no slot becomes free, nothing else removes the tasks that have gone back.
    while (this.#ahead[0] !== undefined && this.#claims.isClaimed(this.#ahead[0].facts.handle)) this.#ahead.shift();
    this.#ahead.push(task);
  }

  /** Whether `take` may return a task. */
  get hasNext(): boolean {
    return this.#granted.length > 0 || (this.#ahead.length > 0 && this.#busy.size < this.#slots);
  }

  /**
   * Claims the next task, and gives it a slot.
   *
   * @param onWithdrawn gets each task before it that the stream thread has sent back
   */
  take(onWithdrawn?: (task: Task) => void): Task | undefined {
    while (this.hasNext) {
      const task = (this.#granted.shift() ?? this.#ahead.shift()) as Task;
      if (this.#claims.begin(task.facts.handle)) {
        this.#busy.add(task.facts.handle);
        return task;
      }
      onWithdrawn?.(task);
    }
    return undefined;
  }

  /** Frees the slot of a run that has ended, or only waits for its parts. */
  free(handle: number): void {
    this.#busy.delete(handle);
  }

  dropAhead(): void {
    this.#ahead.length = 0;
  }
}
