import type { LogFields, Logger } from '../log/logger.ts';
import { Outage } from '../log/outage.ts';
import type { Clock, Timer } from '../time/clock.ts';

/** Delay before the first report. Trackers and workers that start together find each other sooner. */
const firstLogDelayMs = 3_000;
const logIntervalMs = 30_000;

export interface TrackerSearchDeps {
  log: Logger;
  clock: Clock;
  /** host:port of all candidates. */
  candidates: () => readonly string[];
  /** The state of the registry as text. Undefined without a registry. */
  registry: () => string | undefined;
}

/**
 * Collects the reasons why no tracker was found. Warns after 3 s. A node that has never found one may have a wrong
 * address, so it warns again every 30 s.
 */
export class TrackerSearch {
  readonly #deps: TrackerSearchDeps;
  readonly #outage: Outage;
  #hasFound = false;
  /** The last failure of this search, by host:port. */
  readonly #failures = new Map<string, string>();
  /** Start of the search, in monotonic milliseconds. */
  #since = 0;
  #timer: Timer | undefined;

  constructor(deps: TrackerSearchDeps) {
    this.#deps = deps;
    this.#outage = new Outage(deps.log, deps.clock);
  }

  /** Starts the search, because no tracker answers. */
  begin(): void {
    this.#since = this.#deps.clock.monotonic();
    this.#logAfter(firstLogDelayMs);
  }

  failed(address: string, why: string): void {
    this.#failures.set(address, why);
    this.#outage.count('failures');
  }

  /** Ends the search, because a tracker was found or nobody needs one. Returns its duration and count for the log. */
  end(): LogFields {
    this.#timer?.cancel();
    this.#failures.clear();
    this.#hasFound = true;
    return this.#outage.end();
  }

  /** The tried addresses with their failures, and the state of the registry. */
  get tried(): string[] {
    const { candidates, registry } = this.#deps;
    const registryStatus = registry();
    return [
      ...candidates().map((address) => `${address}: ${this.#failures.get(address) ?? 'not tried yet'}`),
      ...(registryStatus === undefined ? [] : [registryStatus]),
    ];
  }

  #logAfter(delayMs: number): void {
    const { clock, log } = this.#deps;
    this.#timer = clock.after(
      delayMs,
      () => {
        (this.#hasFound ? this.#outage : log).warn('tracker.missing', {
          tried: this.tried,
          forMs: Math.round(clock.monotonic() - this.#since),
          what: 'no JobTracker answers; start one, or name the right addresses',
        });
        this.#logAfter(logIntervalMs);
      },
      { unref: true },
    );
  }
}
