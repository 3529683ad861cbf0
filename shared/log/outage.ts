import type { Clock } from '../time/clock.ts';
import type { LogEvent } from './events.ts';
import type { LogFields, Logger } from './logger.ts';

/**
 * Logs an outage as changes of state. Each event is a warning once per outage, and a debug line after that. The line that
 * reports the end gets the duration and the counts.
 */
export class Outage {
  readonly #log: Logger;
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #warned = new Set<LogEvent>();
  #counts: Record<string, number> = {};
  /** Start of the outage in monotonic milliseconds. Undefined while there is none. */
  #since: number | undefined;

  constructor(log: Logger, clock: Pick<Clock, 'monotonic'>) {
    this.#log = log;
    this.#clock = clock;
  }

  get isOngoing(): boolean {
    return this.#since !== undefined;
  }

  /** Adds to a count of the outage. Begins one if there is none. */
  count(name: 'failures' | 'stored' | 'refused', by = 1): void {
    this.#since ??= this.#clock.monotonic();
    this.#counts[name] = (this.#counts[name] ?? 0) + by;
  }

  /** Logs an event of the outage. Begins one if there is none. */
  warn(event: LogEvent, fields: LogFields, level: 'warn' | 'error' = 'warn'): void {
    this.#since ??= this.#clock.monotonic();
    this.#log[this.#warned.has(event) ? 'debug' : level](event, fields);
    this.#warned.add(event);
  }

  /** Ends the outage. Returns `outageMs` and the counts, or no fields if there was none. */
  end(): LogFields {
    if (this.#since === undefined) return {};
    const summary = { outageMs: Math.round(this.#clock.monotonic() - this.#since), ...this.#counts };
    this.#since = undefined;
    this.#counts = {};
    this.#warned.clear();
    return summary;
  }
}
