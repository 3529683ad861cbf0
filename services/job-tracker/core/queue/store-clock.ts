import type { Clock, TestTime, Timer, TimerOptions } from '../../../../shared/time/clock.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { StoreHealth } from '../../store/store-health.ts';

/** Difference from which a measurement counts as a jump. */
const jumpMs = 1_000;
/** Resolution of the clocks. Smaller differences mean nothing. */
const resolutionMs = 2;
const retryMs = 500;
/** Minimum time without a jump before anything is deleted by this clock. */
const settledAfterMs = 3_600_000;

/**
 * The clock by which jobs are due: that of the store. Between two measurements it advances with the monotonic clock, so
 * setting this host's clock does not move it if the store has a clock of its own. Trackers on one store agree, whatever
 * their hosts say. A store on this host shares the host's clock, and this clock follows it.
 */
export class StoreClock implements Clock {
  readonly #host: Clock;
  readonly #onJump: (byMs: number) => void;
  /** The store's clock minus the monotonic one. */
  #offset: number;
  #measured = false;
  /** Monotonic time since which the clock has run without a jump. */
  #steadySince: number;
  #lastJump: { byMs: number; at: number } | undefined;
  /** Lead over the clock that was trusted before the last jumps. */
  #leapMs = 0;

  /** @param onJump called when the store's clock has jumped relative to the monotonic one */
  constructor(host: Clock, onJump: (byMs: number) => void) {
    this.#host = host;
    this.#onJump = onJump;
    this.#offset = host.now() - host.monotonic();
    this.#steadySince = host.monotonic();
  }

  now(): number {
    return Math.floor(this.#host.monotonic() + this.#offset);
  }

  monotonic(): number {
    return this.#host.monotonic();
  }

  after(delayMs: number, callback: () => void, options?: TimerOptions): Timer {
    return this.#host.after(delayMs, callback, options);
  }

  soon(callback: () => void): void {
    this.#host.soon(callback);
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return this.#host.sleep(delayMs, signal);
  }

  get test(): TestTime | undefined {
    return this.#host.test;
  }

  /** Time without a jump. */
  get steadyMs(): number {
    return this.monotonic() - this.#steadySince;
  }

  /** The share of the elapsed time that is due to jumps of the last hour. */
  get doubtedMs(): number {
    return this.steadyMs < settledAfterMs ? this.#leapMs : 0;
  }

  /** The last jump of the last hour, with the time that the clock showed then. */
  get lastJump(): { byMs: number; at: number } | undefined {
    return this.steadyMs < settledAfterMs ? this.#lastJump : undefined;
  }

  /** The wall clock of this host minus the store's, in milliseconds. */
  get hostOffsetMs(): number {
    return this.#host.now() - this.now();
  }

  /**
   * Measures the store's clock and returns the store's health. Call this about every second. If the store does not
   * answer, nothing changes.
   */
  async measure(store: Pick<QueueStore, 'health'>): Promise<StoreHealth> {
    let health = await store.health();
    // The host's clock may have been set between measurement and use, so a jump must show twice.
    if (Math.abs(this.#difference(health)) > jumpMs) health = await store.health();
    if (health.state === 'AWAY' || health.state === 'CLOSED') return health;
    const byMs = this.#difference(health);
    const jumped = this.#measured && Math.abs(byMs) > jumpMs;
    this.#measured = true;
    if (Math.abs(byMs) >= resolutionMs) this.#offset += byMs;
    if (jumped) this.#jumped(Math.round(byMs));
    return health;
  }

  /** Measures until the store's clock is known or `isOver` returns true. */
  async known(store: Pick<QueueStore, 'health'>, isOver: () => boolean): Promise<void> {
    for (;;) {
      await this.measure(store);
      if (this.#measured || isOver()) return;
      await this.sleep(retryMs);
    }
  }

  #jumped(byMs: number): void {
    this.#leapMs = Math.max(0, this.doubtedMs + byMs);
    this.#lastJump = { byMs, at: this.now() };
    this.#steadySince = this.monotonic();
    this.#onJump(byMs);
  }

  /** Lead of the store's clock over this one. */
  #difference({ clockOffsetMs }: StoreHealth): number {
    return this.#host.now() + clockOffsetMs - (this.#host.monotonic() + this.#offset);
  }
}
