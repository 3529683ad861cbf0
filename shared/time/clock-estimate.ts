import type { Clock } from './clock.ts';

/** Lifetime of the best measurement in milliseconds. It is limited because clocks drift. */
const sampleTtlMs = 60_000;
/** Highest assumed drift between two clocks, as a share of the elapsed time. */
const maxDrift = 0.000_5;

/**
 * Estimates the clock offset of a peer from requests that return its time. The error is at most half the round trip, so
 * the fastest sample of the last minute counts. A difference that the round trips cannot explain means that the clock
 * was set. The estimate uses the local monotonic clock, so setting this host's clock does not affect it.
 */
export class ClockEstimate {
  /** The best sample. `ms` is the peer's clock minus the local monotonic one. */
  #best: { ms: number; tripMs: number; at: number } | undefined;

  /** Records the peer's wall time in milliseconds, with the monotonic times of request and answer. */
  addSample(time: number, askedAt: number, heardAt: number): void {
    const tripMs = heardAt - askedAt;
    const ms = time - (askedAt + tripMs / 2);
    const best = this.#best;
    const isSet = best === undefined || Math.abs(best.ms - ms) > best.tripMs + tripMs + 1;
    const ageMs = heardAt - (best?.at ?? heardAt);
    // Even an old sample is better than one whose error may exceed the drift since then.
    const driftMs = ageMs > sampleTtlMs ? ageMs * maxDrift : 0;
    if (isSet || tripMs / 2 <= best.tripMs / 2 + driftMs) this.#best = { ms, tripMs, at: heardAt };
  }

  /** The peer's clock minus this one, in whole milliseconds. Undefined if unknown. */
  offsetFrom(clock: Clock): number | undefined {
    return this.#best === undefined ? undefined : Math.round(this.#best.ms - (clock.now() - clock.monotonic())) + 0;
  }
}
