import type { LogFields, Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { StoreHealth } from '../store/store-health.ts';

/** Maximum warnings that wait for a check. Further ones are logged at once. */
const maxHeld = 1_000;

interface HeldWarning {
  log: Logger;
  fields: LogFields;
  /** Monotonic time of the failure. */
  at: number;
}

/**
 * Turns the many `store.failed` of an outage into one, and logs `store.recovered` at its end.
 *
 * A failed operation does not show whether the whole store is away, so its warning waits for the next check of the store's
 * health. If the store is away, the warning is counted and becomes a debug line. Otherwise it is logged as it is. Nothing
 * waits before the first good check or after `stop`, so a store that does not open is reported again and again.
 */
export class StoreOutageLog {
  /** The logger for the components of the tracker. */
  readonly log: Logger;
  readonly #target: Logger;
  readonly #clock: Clock;
  readonly #outage: Outage;
  #held: HeldWarning[] = [];
  #state: 'starting' | 'watching' | 'stopped' = 'starting';

  constructor(target: Logger, clock: Clock) {
    this.#target = target;
    this.#clock = clock;
    this.#outage = new Outage(target, clock);
    this.log = this.#wrap(target);
  }

  /** Takes the result of a check, with the monotonic time of its start. */
  checked({ state, message }: Pick<StoreHealth, 'state' | 'message'>, askedAt: number): void {
    if (this.#state === 'starting' && state === 'OK') this.#state = 'watching';
    if (this.#state !== 'watching') return;
    if (state === 'AWAY') {
      this.#outage.count('failures');
      this.#outage.warn('store.failed', { operation: 'health', reason: 'STORE_FAILED', why: message });
      this.#release(Infinity);
    } else if (state === 'OK') {
      // The store may have gone since the check began.
      this.#release(askedAt);
      if (this.#outage.isOngoing) this.#target.info('store.recovered', this.#outage.end());
    } else this.#release(Infinity);
  }

  /** Logs the warnings that wait, because no more checks follow. */
  stop(): void {
    this.#state = 'stopped';
    this.#release(Infinity);
  }

  #wrap(log: Logger): Logger {
    return {
      debug: (event, fields) => log.debug(event, fields),
      info: (event, fields) => log.info(event, fields),
      warn: (event, fields) => (event === 'store.failed' ? this.#failed(log, fields ?? {}) : log.warn(event, fields)),
      error: (event, fields) => log.error(event, fields),
      child: (fields) => this.#wrap(log.child(fields)),
    };
  }

  #failed(log: Logger, fields: LogFields): void {
    if (this.#state !== 'watching') log.warn('store.failed', fields);
    else if (this.#outage.isOngoing || this.#held.length >= maxHeld) this.#write(log, fields);
    else this.#held.push({ log, fields, at: this.#clock.monotonic() });
  }

  #release(until: number): void {
    const due = this.#held.filter(({ at }) => at <= until);
    this.#held = this.#held.slice(due.length);
    for (const { log, fields } of due) this.#write(log, fields);
  }

  #write(log: Logger, fields: LogFields): void {
    if (!this.#outage.isOngoing) return log.warn('store.failed', fields);
    this.#outage.count('failures');
    log.debug('store.failed', fields);
  }
}
