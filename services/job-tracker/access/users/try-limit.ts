import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';

const timeoutMs = 60_000;
/** Maximum number of keys in memory. */
const maxKeys = 10_000;

/** Limits how often something is tried within a minute, by a key such as a name or an address. */
export class TryLimit {
  readonly #max: number;
  readonly #clock: Clock;
  readonly #tries = new Map<string, number[]>();

  constructor(max: number, clock: Clock) {
    this.#max = max;
    this.#clock = clock;
  }

  /** Counts a try, and returns a function that takes it back. Throws TOO_MANY_CALLS with the time to wait. */
  begin(key: string, what: string): () => void {
    const now = this.#clock.monotonic();
    const recent = (this.#tries.get(key) ?? []).filter((at) => at > now - timeoutMs);
    const [oldest = now] = recent;
    if (recent.length >= this.#max) {
      const retryAfterMs = Math.ceil(oldest + timeoutMs - now);
      const seconds = Math.ceil(retryAfterMs / 1_000);
      throw new LtsError('TOO_MANY_CALLS', `too many tries to log in ${what}; try again in ${seconds} s`, {
        retryAfterMs,
      });
    }
    if (this.#tries.size >= maxKeys) this.#forget(now);
    recent.push(now);
    this.#tries.set(key, recent);
    return () => {
      const tries = this.#tries.get(key) ?? [];
      const left = tries.toSpliced(tries.lastIndexOf(now), tries.includes(now) ? 1 : 0);
      if (left.length === 0) this.#tries.delete(key);
      else this.#tries.set(key, left);
    };
  }

  #forget(now: number): void {
    for (const [key, tries] of this.#tries) if ((tries.at(-1) ?? 0) <= now - timeoutMs) this.#tries.delete(key);
    for (const key of this.#tries.keys()) if (this.#tries.size >= maxKeys) this.#tries.delete(key);
  }
}
