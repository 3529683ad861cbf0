import type { Clock } from '../time/clock.ts';

const intervalMs = 30_000;
const maxTrackedMessages = 10_000;

/** Throttles the log during retries: each message is logged once, and again after 30 s. */
export class LogThrottle {
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** The time at which each message was last logged, in monotonic milliseconds. */
  readonly #loggedAt = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  shouldLog(message: string): boolean {
    const now = this.#clock.monotonic();
    if (now - (this.#loggedAt.get(message) ?? -Infinity) < intervalMs) return false;
    if (this.#loggedAt.size >= maxTrackedMessages) this.#loggedAt.clear();
    this.#loggedAt.set(message, now);
    return true;
  }

  /** Resets the throttle after a success, so that the next failure is logged at once. */
  clear(): void {
    this.#loggedAt.clear();
  }
}
