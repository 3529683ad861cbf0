import type { Clock } from '../../../../shared/time/clock.ts';
import { ClockEstimate } from '../../../../shared/time/clock-estimate.ts';

/** Measures how far a worker's clock is off. The answer to each ping contains the time of that clock. */
export class ClockOffset {
  readonly #estimate = new ClockEstimate();
  #asked: { nonce: number; at: number } | undefined;

  /** Records the time of a ping, just before it is written. */
  asked(nonce: number, now: number): void {
    this.#asked = { nonce, at: now };
  }

  /** Takes the answer to a ping, with the time of the peer's clock. 0 means that the peer does not send it. */
  answered(nonce: number, time: number, now: number): void {
    const asked = this.#asked;
    if (asked?.nonce !== nonce || !Number.isSafeInteger(time) || time <= 0) return;
    this.#asked = undefined;
    this.#estimate.addSample(time, asked.at, now);
  }

  /** Returns the peer's clock minus the given one in whole milliseconds, or undefined if it is not known yet. */
  against(clock: Clock): number | undefined {
    return this.#estimate.offsetFrom(clock);
  }
}
