import { AsyncResource } from 'node:async_hooks';
import { randomFillSync } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { idGenerator } from '../ids.ts';
import { SystemClock, type TestTime, type Timer, type TimerOptions } from './clock.ts';

/** The real timers, taken before a test framework replaces them. */
const real = { setTimeout, clearTimeout, setImmediate, monotonic: performance.now.bind(performance) };

/** Longest delay of the timers that only pace or poll. Longer ones are timeouts and chores, which no test waits for. */
const maxPauseMs = 1_000;
const maxRealDelayMs = 2 ** 31 - 1;

interface Pending {
  fire: () => void;
  /** Monotonic time of an exact timer. */
  at?: number;
  /** Whether it only paces or polls. */
  isPause: boolean;
  handle?: NodeJS.Timeout;
  unref: boolean;
}

/** Returns real monotonic milliseconds. */
export const realMs: () => number = real.monotonic;

/**
 * A clock whose time stands still until `moveTo`. Exact timers follow that time. All others keep their real delay, so
 * that calls are answered while it stands still; `hurry` fires the short ones early.
 */
export class TestClock extends SystemClock {
  readonly test: TestTime = {
    newId: idGenerator(randomFillSync),
    realMs,
    watch: (busy) => {
      this.#watched.add(busy);
      return { cancel: () => void this.#watched.delete(busy) };
    },
  };
  readonly #watched = new Set<() => readonly string[]>();
  readonly #timers = new Set<Pending>();
  readonly #startedAt: number;
  #movedMs = 0;
  /** Number of callbacks of `soon` that have not run. */
  #queued = 0;
  /** Real time from which the time flows again. */
  #releasedAt: number | undefined;

  constructor(now: number) {
    super();
    this.#startedAt = now;
  }

  override now(): number {
    return this.#startedAt + Math.floor(this.monotonic()) - 1;
  }

  /** Begins at 1, because 0 stands for no time in some messages. */
  override monotonic(): number {
    return 1 + this.#movedMs + (this.#releasedAt === undefined ? 0 : realMs() - this.#releasedAt);
  }

  override after(delayMs: number, callback: () => void, { exact, timeout, unref = false }: TimerOptions = {}): Timer {
    const cancel = (): void => {
      this.#timers.delete(timer);
      real.clearTimeout(timer.handle);
    };
    // The callback must not get the context of whoever moves the time.
    const context = new AsyncResource('timer');
    const fire = (): void => {
      cancel();
      context.runInAsyncScope(callback);
    };
    const timer: Pending = { fire, isPause: !timeout && delayMs <= maxPauseMs, unref };
    this.#timers.add(timer);
    if (exact && delayMs > 0) timer.at = this.monotonic() + Math.ceil(delayMs);
    else if (delayMs <= maxRealDelayMs) timer.handle = real.setTimeout(fire, Math.max(delayMs, 0));
    if (unref && this.#releasedAt !== undefined) timer.handle?.unref();
    return { cancel };
  }

  override soon(callback: () => void): void {
    this.#queued++;
    real.setImmediate(() => {
      this.#queued--;
      callback();
    });
  }

  /** Names the user's code that is at work. */
  get busy(): string[] {
    return [...this.#watched].flatMap((busy) => busy());
  }

  /** Time of the first exact timer. Infinite if there is none. */
  get nextExact(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { at = first } of this.#timers) first = Math.min(first, at);
    return first - this.monotonic() + this.now();
  }

  /** Resolves when no message is on its way. */
  async quiet(): Promise<void> {
    do await new Promise((resolve) => real.setImmediate(resolve));
    while (this.#queued > 0);
  }

  /** Resolves after a moment of real time. */
  pause(): Promise<void> {
    return new Promise((resolve) => real.setTimeout(resolve, 1));
  }

  /** Fires the timers that only pace or poll. */
  hurry(): void {
    this.#fire(({ at, isPause }) => at === undefined && isPause);
  }

  /** Sets the time, and fires the exact timers up to it. */
  moveTo(time: number): void {
    this.#movedMs += time - this.now();
    this.#fire(({ at }) => at !== undefined && at <= this.monotonic());
  }

  /** Lets the time flow again and the process end, for clients and workers that outlive the test. */
  release(): void {
    this.#releasedAt ??= realMs();
    for (const { handle, unref } of this.#timers) if (unref) handle?.unref();
  }

  #fire(isDue: (timer: Pending) => boolean): void {
    // A callback may cancel a later timer.
    for (const timer of [...this.#timers].filter(isDue)) if (this.#timers.has(timer)) timer.fire();
  }
}
