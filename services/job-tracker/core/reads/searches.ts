import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';

/** Maximum wait for a turn. After it the caller may give up before anything is found. */
const maxWaitMs = 5_000;

/**
 * Runs searches through ended instances one after another when no index helps. Each search reads in steps, so other
 * reads of the store, such as those of a takeover, run in between.
 */
export class Searches {
  readonly #clock: Pick<Clock, 'monotonic'>;
  #last: Promise<unknown> = Promise.resolve();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** Rejects with TOO_MANY_CALLS when it has no turn within 5 s, and with what `search` rejects with. */
  run<T>(search: () => Promise<T>): Promise<T> {
    const since = this.#clock.monotonic();
    const found = this.#last.then(() => {
      if (this.#clock.monotonic() - since <= maxWaitMs) return search();
      throw new LtsError(
        'TOO_MANY_CALLS',
        `other searches among ended jobs took so long that this one did not start within ${maxWaitMs} ms; back off and call again, or give the id of an instance, or live_only for a schedule`,
      );
    });
    this.#last = found.catch(() => undefined);
    return found;
  }
}
