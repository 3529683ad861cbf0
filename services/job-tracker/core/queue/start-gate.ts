import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import { burstOf, type GroupLimits } from '../../store/group-limits.ts';

/** The limit that prevents starts of a group. */
export type ReachedLimit = 'maxRunning' | 'startsPerSecond';

/**
 * Limits the starts of one group, or of one type in it. Starts that `startsPerSecond` did not use are saved for `burstMs`, and at least
 * until there is one. The gate begins with none, so that neither a takeover nor another rate allows a second burst.
 */
export class StartGate {
  /** Starts that are being committed. */
  starting = 0;
  /** Timer for the next start that the rate allows. */
  wake: Timer | undefined;
  #limits: GroupLimits = {};
  #gathered = 0;
  #countedAt: number | undefined;
  /** Number of uncommitted starts that began under another rate. They are committed first. */
  #ofOtherRate = 0;

  get limits(): GroupLimits {
    return this.#limits;
  }

  /** Whether the group has a limit for starts. */
  get isLimited(): boolean {
    return this.#limits.maxRunning !== undefined || this.#limits.startsPerSecond !== undefined;
  }

  /** @param unusedSince monotonic time from which a new rate has saved starts. Default: its first use. */
  set(limits: GroupLimits, unusedSince?: number): void {
    // A change of another limit keeps the saved starts.
    if (limits.startsPerSecond !== this.#limits.startsPerSecond) {
      this.#gathered = 0;
      this.#countedAt = unusedSince;
      this.#ofOtherRate = this.starting;
    }
    this.#limits = limits;
    this.close();
  }

  /** Stops the timer. */
  close(): void {
    this.wake?.cancel();
    this.wake = undefined;
  }

  /**
   * Returns the limit that prevents starts now.
   *
   * @param executing number of running attempts of the group, by the store
   */
  reachedLimit(executing: number, clock: Clock): ReachedLimit | undefined {
    const { maxRunning, startsPerSecond } = this.#limits;
    if (maxRunning !== undefined && executing + this.starting >= maxRunning) return 'maxRunning';
    if (startsPerSecond === undefined) return undefined;
    this.#count(startsPerSecond, clock);
    return this.#gathered < 1 ? 'startsPerSecond' : undefined;
  }

  /** Returns the time until the next start in milliseconds, or 0 without a rate. */
  msToNext(clock: Clock): number {
    const { startsPerSecond } = this.#limits;
    if (startsPerSecond === undefined) return 0;
    this.#count(startsPerSecond, clock);
    return Math.max(0, Math.ceil(((1 - this.#gathered) * 1_000) / startsPerSecond));
  }

  /** Counts a start that no limit prevents. */
  begin(): void {
    this.starting++;
    this.#gathered--;
  }

  /** Ends a start that is stored or has failed. Another one may then take its place. */
  end(started: boolean): void {
    this.starting--;
    if (this.#ofOtherRate > 0) this.#ofOtherRate--;
    else if (!started) this.#gathered++;
  }

  /** Gives a stored start back to the rate, because it does no work. */
  refund(): void {
    this.#gathered++;
  }

  get #max(): number {
    return burstOf(this.#limits.startsPerSecond ?? 0, this.#limits.burstMs);
  }

  #count(perSecond: number, clock: Clock): void {
    const now = clock.monotonic();
    const passedMs = now - (this.#countedAt ?? now);
    this.#countedAt = now;
    this.#gathered = Math.min(this.#max, this.#gathered + (passedMs * perSecond) / 1_000);
  }
}
