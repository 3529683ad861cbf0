import { nextTick } from 'node:process';

/** Streams over data in memory take a few ticks for each item. */
const maxTicks = 32;

/**
 * The time in which a durable runner acts on a result: until the event loop goes on. A later call of a step follows I/O
 * of the runner, such as the start of a transaction, whose rollback would undo steps that are stored as done.
 */
export class CallWindow {
  /** How often it has gone from closed to open. */
  openings = 0;
  #ticksLeft = 0;

  get isOpen(): boolean {
    return this.#ticksLeft > 0;
  }

  open(): void {
    if (!this.isOpen) {
      this.openings++;
      void this.#close();
    }
    this.#ticksLeft = maxTicks;
  }

  /** A tick that a promise job asks for comes after all other promise jobs. */
  async #close(): Promise<void> {
    do await new Promise((resolve) => nextTick(resolve));
    while (--this.#ticksLeft > 0);
  }
}
