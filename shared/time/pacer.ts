import type { Clock, Timer } from './clock.ts';

/** Number of actions in a row that never wait, so that a single job is as quick as without a pacer. */
const burst = 10;

/**
 * Spaces out a frequent action, such as a write, so that its work gathers. A short burst passes at once. Under a steady
 * load the action runs once per interval.
 */
export class Pacer {
  readonly #clock: Pick<Clock, 'monotonic' | 'after'>;
  readonly #intervalMs: number;
  readonly #wake: () => void;
  /** Monotonic time at which all past actions would be done at the steady pace. */
  #doneAt = -Infinity;
  #timer: Timer | undefined;

  /** @param wake called when an action that had to wait may run */
  constructor(clock: Pick<Clock, 'monotonic' | 'after'>, intervalMs: number, wake: () => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#wake = wake;
  }

  /** Whether the action may run now. If not, `wake` is called within the interval. */
  allows(): boolean {
    if (this.#timer !== undefined) return false;
    const now = this.#clock.monotonic();
    const waitMs = this.#doneAt - now - (burst - 1) * this.#intervalMs;
    // Timers are exact to a millisecond.
    if (waitMs < 1) {
      this.#doneAt = Math.max(this.#doneAt, now) + this.#intervalMs;
      return true;
    }
    const wake = (): void => {
      this.#timer = undefined;
      // The wait is over, also if the clock has not moved, as that of a test.
      this.#doneAt = Math.min(this.#doneAt, this.#clock.monotonic() + (burst - 1) * this.#intervalMs);
      this.#wake();
    };
    this.#timer = this.#clock.after(waitMs, wake, { unref: true });
    return false;
  }

  /** Whether no action has run lately, so that a new pacer would do the same. */
  get isIdle(): boolean {
    return this.#timer === undefined && this.#doneAt <= this.#clock.monotonic();
  }
}
