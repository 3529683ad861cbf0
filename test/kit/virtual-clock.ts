import type { Clock, Timer } from '../../shared/time/clock.ts';

interface Pending {
  at: number;
  order: number;
  callback: () => void;
}

/** A clock that advances only on request. Timers fire in the order of their times, then of their creation. */
export class VirtualClock implements Clock {
  #monotonic = 0;
  #wallOffset: number;
  #order = 0;
  readonly #pending = new Set<Pending>();

  /** @param startMs the wall time at the beginning */
  constructor(startMs = 1_800_000_000_000) {
    this.#wallOffset = startMs;
  }

  now(): number {
    return this.#wallOffset + this.#monotonic;
  }

  monotonic(): number {
    return this.#monotonic;
  }

  /** Sets only the wall clock. */
  step(byMs: number): void {
    this.#wallOffset += byMs;
  }

  /** Lets time pass without firing timers, as for a process that was paused. */
  stand(byMs: number): void {
    this.#monotonic += byMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const pending = { at: this.#monotonic + Math.max(delayMs, 0), order: this.#order++, callback };
    this.#pending.add(pending);
    return { cancel: () => void this.#pending.delete(pending) };
  }

  soon(callback: () => void): void {
    setImmediate(callback);
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = this.after(delayMs, resolve);
      signal?.addEventListener('abort', () => {
        timer.cancel();
        reject(signal.reason as Error);
      });
    });
  }

  /** Lets time pass. Promises and immediates run between two timers. */
  async advance(byMs: number): Promise<void> {
    const until = this.#monotonic + byMs;
    for (;;) {
      await settle();
      const next = [...this.#pending].sort((a, b) => a.at - b.at || a.order - b.order)[0];
      if (next === undefined || next.at > until) break;
      // Timers that were due during a pause fire late.
      this.#monotonic = Math.max(this.#monotonic, next.at);
      this.#pending.delete(next);
      next.callback();
    }
    this.#monotonic = until;
    await settle();
  }
}

/** Lets all pending promises and immediates run. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
}
