import { performance } from 'node:perf_hooks';

/** A running timer. */
export interface Timer {
  cancel(): void;
}

/** Options of a timer. */
export interface TimerOptions {
  /** Whether the timer lets the process end. */
  unref?: boolean;
  /**
   * Whether users have chosen the delay, as that of a time limit. On a test clock such a timer follows the time of the
   * test, and all others keep their real delay.
   */
  exact?: boolean;
  /** Whether the timer limits a caller's wait. A test clock then keeps its real delay, however short. */
  timeout?: boolean;
}

/** The extras of a clock whose time stands still until a test moves it. */
export interface TestTime {
  /** Registers a function that names the user's code that is still at work. Time does not move meanwhile. */
  watch(busy: () => readonly string[]): Timer;
  /** Makes a UUIDv7 of this time. The ids keep their order, whatever ids of the real time are made in between. */
  newId(this: void, nowMs: number): string;
  /** Returns real monotonic milliseconds. */
  realMs(this: void): number;
}

/**
 * The only source of time and timers. A seeded simulation puts a virtual clock in its place.
 */
export interface Clock {
  /** Wall time in milliseconds since 1970 UTC. May jump in either direction. */
  now(): number;
  /** Monotonic milliseconds since an arbitrary start. Never goes back. */
  monotonic(): number;
  /** Calls back once after delayMs (monotonic; below 0 counts as 0, any length). */
  after(delayMs: number, callback: () => void, options?: TimerOptions): Timer;
  /** Calls back in the next turn of the event loop, after the remaining events of this turn. */
  soon(callback: () => void): void;
  /** Resolves after delayMs; rejects with the signal's reason when it is aborted first. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
  /** Set on the clock of a test scheduler. */
  readonly test?: TestTime | undefined;
}

/** Returns monotonic milliseconds that pass in real time also on a test's clock, for callers who wait on the network. */
export function realMonotonic(clock: Clock): number {
  return clock.test?.realMs() ?? clock.monotonic();
}

/** Maximum delay of setTimeout, which fires at once for longer ones. Longer delays use several timers. */
const maxTimeoutMs = 2 ** 31 - 1;

/** Taken before a test framework replaces it. */
const { setImmediate } = globalThis;

export class SystemClock implements Clock {
  now(): number {
    return Date.now();
  }

  monotonic(): number {
    return performance.now();
  }

  after(delayMs: number, callback: () => void, options: TimerOptions = {}): Timer {
    let handle: NodeJS.Timeout;
    const arm = (leftMs: number): void => {
      const stepMs = Math.min(Math.max(leftMs, 0), maxTimeoutMs);
      handle = setTimeout(() => (leftMs > stepMs ? arm(leftMs - stepMs) : callback()), stepMs);
      if (options.unref) handle.unref();
    };
    arm(delayMs);
    return { cancel: () => clearTimeout(handle) };
  }

  soon(callback: () => void): void {
    setImmediate(callback);
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason as Error);
      const onAbort = (): void => {
        timer.cancel();
        reject(signal?.reason as Error);
      };
      const timer = this.after(delayMs, () => {
        signal?.removeEventListener('abort', onAbort);
        resolve();
      });
      signal?.addEventListener('abort', onAbort, { once: true });
    });
  }
}

/** The clock of this machine. */
export const systemClock: Clock = new SystemClock();
