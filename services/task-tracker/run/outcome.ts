import { systemClock } from '../../../shared/time/clock.ts';
import { parseDuration } from '../../../shared/time/duration.ts';
import { keepDelay } from '../../../shared/time/relative-time.ts';
import type { AttemptOutcome__Output } from '../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import { shareClass } from '../../../shared/errors/share-class.ts';
import { jsonText } from './json-text.ts';
import { type Moment, momentMs, type TemporalDuration, withoutTemporal } from '../../../shared/time/given-time.ts';

/** Time of a retry, or end of a sleep: an exact time, milliseconds from now, or a duration such as "30s". */
export type RetryWhen = Moment | number | string | TemporalDuration;

/** Error that a runner throws to end the job as FAILED, without a retry. */
export class DoNotRetry extends Error {
  constructor(message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = 'DoNotRetry';
  }
}

/** Error that a runner throws to run again at `when`, or by the job's retry policy. Uses one retry. */
export class RetryLater extends Error {
  /** Time of the retry in milliseconds since 1970 UTC. 0 means by the job's retry policy. */
  readonly at: number;

  constructor(when?: RetryWhen, message = 'asked to run again later', options?: { cause?: unknown }) {
    super(message, options);
    this.name = 'RetryLater';
    this.at = when === undefined ? 0 : timeOf(when, this);
  }
}

/** Error that a runner throws to run again at `when` without using a retry: `Outcome.sleep` for code deep in a call. */
export class Postpone extends Error {
  /** End of the sleep in milliseconds since 1970 UTC. */
  readonly at: number;

  constructor(when: RetryWhen, message = 'postponed', options?: { cause?: unknown }) {
    super(message, options);
    this.name = 'Postpone';
    this.at = timeOf(when, this, 1);
  }
}

/**
 * Error for a task that has certainly not begun, and goes back to the queue without using a retry. Its worker must take
 * no further tasks, or it would get the same one again at once. So only services may throw it.
 */
export class NotStarted extends Error {}

/** A result that a runner returns instead of throwing. */
export class Outcome {
  readonly outcome: AttemptOutcome__Output;
  readonly message: string;
  /** End of the sleep in milliseconds since 1970 UTC, or 0. */
  readonly retryAt: number;

  private constructor(outcome: AttemptOutcome__Output, message: unknown, when?: RetryWhen) {
    this.outcome = outcome;
    // JavaScript passes results and errors too.
    this.message = message instanceof Error ? String(message) : jsonText(message);
    this.retryAt = when === undefined ? 0 : timeOf(when, this, 1);
  }

  /** Ends the job as SUCCEEDED. */
  static success(message = ''): Outcome {
    return new Outcome('ATTEMPT_OUTCOME_SUCCESS', message);
  }

  /** Ends the job as FAILED, without a retry. */
  static failed(message: string): Outcome {
    return new Outcome('ATTEMPT_OUTCOME_FAILED', message);
  }

  /**
   * Ends the attempt without using a retry. The run begins again from the top at `until`, at most 366 days from now, or
   * earlier when it gets a signal that this attempt did not have. Default: only a signal, or that maximum. Throws if its
   * only argument is undefined, as from a missing header.
   */
  static sleep(until?: RetryWhen, message = 'asked to sleep'): Outcome {
    if (arguments.length === 1 && until === undefined)
      throw new RangeError('the time of the sleep is undefined; to sleep until a signal, call Outcome.sleep()');
    return new Outcome('ATTEMPT_OUTCOME_SLEEPS', message, until);
  }
}

shareClass(DoNotRetry, 'DoNotRetry');
shareClass(RetryLater, 'RetryLater');
shareClass(Postpone, 'Postpone');
shareClass(Outcome, 'Outcome');

/** Maximum delay. A larger number can only be a timestamp. */
const maxDelayMs = 366 * 86_400_000;

/** Returns the time for an outcome or error, at least `min`. */
function timeOf(given: RetryWhen, holder: object, min = 0): number {
  const when = withoutTemporal<unknown>(given, 'the delay');
  const exact = momentMs(when);
  if (typeof when === 'number' && when > maxDelayMs)
    throw new RangeError(`${when} is more than 366 days from now; give a time as a Date, new Date(${when})`);
  const now = systemClock.now();
  const at = exact ?? now + (typeof when === 'number' ? when : (parseDuration(String(when)) ?? Number.NaN));
  if (!Number.isFinite(at) || at < 0 || at > Number.MAX_SAFE_INTEGER)
    throw new RangeError(
      `${String(when)} is not a time for a retry or a sleep; give a Date, milliseconds from now, or a duration such as "30s"`,
    );
  const time = Math.max(Math.trunc(at), min);
  if (exact === undefined) keepDelay(holder, time, time - now);
  return time;
}
