import type { Clock } from '../../../../../shared/time/clock.ts';
import type { Execution } from '../../queue/owned-groups.ts';
import { beginWithinMs } from '../ahead/paces.ts';
import { leaseMsOf } from './poll-incarnation.ts';

/** The lease of an attempt. Times are monotonic milliseconds. */
export interface Lease {
  readonly lengthMs: number;
  /** Time at which the attempt passes its `execution_timeout`. Infinite without one. */
  readonly timesOutAt: number;
  until: number;
  /** Whether its worker was told that the attempt has timed out. */
  knowsTimeout: boolean;
}

/**
 * The leases of the attempts of workers that poll. A lease belongs to its attempt, not to the caller: a restarted process
 * would otherwise keep its lost attempts alive. Leases are only in memory. An attempt that this owner has not handed out
 * gets a whole lease plus the grace time, within which a former owner stops confirming renewals.
 */
export class Leases {
  readonly #byExecution = new WeakMap<Execution, Lease>();
  readonly #graceMs: number;
  readonly #clock: Clock;

  constructor(graceMs: number, clock: Clock) {
    this.#graceMs = graceMs;
    this.#clock = clock;
  }

  /** Returns the lease of an attempt, or undefined if its worker has a stream. */
  of(execution: Execution): Lease | undefined {
    return this.#byExecution.get(execution) ?? this.begin(execution, this.#graceMs);
  }

  /** Begins the lease of an attempt that is handed out now. */
  begin(execution: Execution, extraMs = 0): Lease | undefined {
    const lengthMs = leaseMsOf(execution.worker.incarnation);
    if (lengthMs === undefined) return undefined;
    const now = this.#clock.monotonic();
    const beginsBy = execution.isAhead ? now + beginWithinMs : now;
    const timesOutAt = beginsBy + (execution.policy.timeoutMs || Number.POSITIVE_INFINITY);
    // Workers extend their leases in real time, which a test outruns.
    const until = this.#clock.test ? Number.POSITIVE_INFINITY : now + lengthMs + extraMs;
    const lease = { lengthMs, timesOutAt, until, knowsTimeout: false };
    this.#byExecution.set(execution, lease);
    return lease;
  }

  /**
   * Renews a lease, and returns false if its attempt has timed out. The retry must wait for code that is still stopping;
   * `lost-attempts.ts` limits that wait.
   */
  renew(lease: Lease): boolean {
    const now = this.#clock.monotonic();
    lease.until = Math.max(lease.until, now + lease.lengthMs);
    return now < lease.timesOutAt;
  }

  /** Whether an owner whose epoch was last confirmed at this time knows that no successor ends a lease renewed now. */
  mayPromise(confirmedAt: number): boolean {
    return this.#clock.monotonic() - confirmedAt <= this.#graceMs;
  }
}
