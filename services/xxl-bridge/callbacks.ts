import { lruCache } from '../../shared/lru-cache.ts';
import type { Clock } from '../../shared/time/clock.ts';
import type { Callback } from './protocol.ts';

/** Time for which a callback of an unknown run is refused, so that the executor offers it to its other bridges. */
const refuseUnknownMs = 600_000;
const maxRememberedIds = 100_000;

/** A run whose callback is awaited. */
export interface AwaitedCallback {
  logId: number;
  /** Ends the wait. A callback that comes later is accepted and dropped. */
  close(): void;
}

/** Gives runs their log ids, and hands each callback to its run. */
export class Callbacks {
  readonly #clock: Clock;
  readonly #awaited = new Map<number, { app: string; listener: (callback: Callback) => void }>();
  /** Monotonic time until which the callback of an id that is not awaited is refused. */
  readonly #refusedUntil = lruCache<number, number>(maxRememberedIds);
  #lastId = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Makes a log id, and calls the listener with its callbacks. Ids follow the time, so a restart repeats none. */
  expect(app: string, listener: (callback: Callback) => void): AwaitedCallback {
    this.#lastId = Math.max(this.#lastId + 1, Math.trunc(this.#clock.now()) * 1_000);
    return this.resume(this.#lastId, app, listener);
  }

  /** Like `expect`, for an id that is given already. */
  resume(logId: number, app: string, listener: (callback: Callback) => void): AwaitedCallback {
    this.#awaited.set(logId, { app, listener });
    const close = (): void => {
      this.#awaited.delete(logId);
      this.#refusedUntil.set(logId, Number.NEGATIVE_INFINITY);
    };
    return { logId, close };
  }

  /**
   * Takes the callbacks of known runs, and returns the ids that may be for another bridge.
   *
   * @param isSender whether the token of the sender is that of an app
   */
  take(callbacks: readonly Callback[], isSender: (app: string) => boolean): number[] {
    const now = this.#clock.monotonic();
    return callbacks.flatMap((callback) => {
      const { logId } = callback;
      const run = this.#awaited.get(logId);
      if (run !== undefined) {
        if (!isSender(run.app)) return [logId];
        run.listener(callback);
        return [];
      }
      // The time counts from the first offer, not from the id: a run of the other bridge may have taken hours.
      const until = this.#refusedUntil.get(logId) ?? now + refuseUnknownMs;
      this.#refusedUntil.set(logId, until);
      return now < until ? [logId] : [];
    });
  }
}
