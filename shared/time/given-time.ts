/*
 * Times and durations as programs give them. Temporal's values are described by their shape and known by their tag, so
 * that a polyfill works too, and a program needs Temporal's types only if it uses them.
 */
import { LtsError } from '../errors/lts-error.ts';

/** An exact time: a Date, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export type Moment = Date | { readonly epochMilliseconds: number };

/** A `Temporal.Duration`. A day is 24 hours. */
export interface TemporalDuration {
  readonly years: number;
  readonly months: number;
  readonly weeks: number;
  total(options: { unit: 'milliseconds'; relativeTo: string }): number;
}

const tagOf = (value: unknown): unknown => (value as { [Symbol.toStringTag]?: string } | null)?.[Symbol.toStringTag];

/** Returns the milliseconds since 1970 of a Moment, or undefined for any other value. */
export function momentMs(value: unknown): number | undefined {
  if (value instanceof Date) return value.getTime();
  const isExact = tagOf(value) === 'Temporal.Instant' || tagOf(value) === 'Temporal.ZonedDateTime';
  return isExact ? (value as { epochMilliseconds: number }).epochMilliseconds : undefined;
}

/** Converts a Temporal duration to milliseconds, and returns any other value as it is. Throws INVALID_ARGUMENT. */
export function withoutTemporal<T>(value: T | TemporalDuration, field: string): T | number {
  if (tagOf(value) !== 'Temporal.Duration') return value as T;
  const duration = value as TemporalDuration;
  // The date only gives weeks their length.
  if (duration.years === 0 && duration.months === 0)
    return Math.ceil(duration.total({ unit: 'milliseconds', relativeTo: '2000-01-01' }));
  const advice = 'give days, or add it to a ZonedDateTime and give that time';
  throw new LtsError('INVALID_ARGUMENT', `${field} has months or years, whose lengths vary; ${advice}`, { field });
}
