/* How fast a worker ends attempts, and how long the jobs of a type take. Both decide what is sent ahead. */

/** A busy worker holds this much further work, in milliseconds. A type is short if its jobs take no longer. */
export const aheadMs = 30;
/** Time after which a worker returns a task that has found no slot. */
export const beginWithinMs = 50;
export const maxAhead = 1_000;

/** Time in which an end loses 63 % of its weight. Ends come in bursts, so it is longer than `aheadMs`. */
const memoryMs = 100;

/** The recent ends of one worker. Times are monotonic milliseconds. */
export class WorkerPace {
  #ends = 0;
  #at = 0;

  ended(now: number): void {
    this.#ends = this.#endsAt(now) + 1;
    this.#at = now;
  }

  /** Takes one task off the room. */
  returned(): void {
    this.#ends = Math.max(0, this.#ends - memoryMs / aheadMs);
  }

  /** Returns the number of tasks that the worker gets through in `aheadMs`, and while they are on their way. */
  room(now: number, underwayMs = 0): number {
    const spanMs = aheadMs + Math.min(underwayMs, aheadMs);
    return Math.min(maxAhead, Math.floor((this.#endsAt(now) * spanMs) / memoryMs));
  }

  #endsAt(now: number): number {
    return this.#ends * Math.exp((this.#at - now) / memoryMs);
  }
}

/** Weight of the newest attempt in the mean. One job of 10 s makes its type long for the next 50 or so. */
const newestWeight = 1 / 16;
const maxTypes = 1_000;

/** The mean durations of the recent attempts in one group, by type. */
export class RunTimes {
  readonly #meanMs = new Map<string, number>();

  ran(type: string, ranMs: number): void {
    const meanMs = this.#meanMs.get(type);
    if (meanMs === undefined && this.#meanMs.size >= maxTypes) this.#meanMs.clear();
    this.#meanMs.set(type, meanMs === undefined ? ranMs : meanMs + (ranMs - meanMs) * newestWeight);
  }

  /** False if no attempt of the type has ended yet. */
  isShort(type: string): boolean {
    return (this.#meanMs.get(type) ?? Infinity) <= aheadMs;
  }
}
