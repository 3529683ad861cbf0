import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';

/** A period of time, without its end. */
export interface TimeRange {
  from: number;
  until: number;
}

/** Reads the range of a request. Throws INVALID_ARGUMENT. */
export function timeRange(from: number, before: number, now: number, usualMs: number): TimeRange {
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', before);
  const until = before === 0 ? now + 1 : before;
  const range = { from: from === 0 ? Math.max(0, until - usualMs) : from, until };
  if (range.from < 0 || range.from >= until || until > Number.MAX_SAFE_INTEGER)
    throw invalidField(
      'time_from',
      `time_from is ${from} and time_before ${before}; use milliseconds since 1970, the later one in time_before, or 0`,
    );
  return range;
}

/** Number of equal parts of a range in the trend of a list. */
export const partsOfRange = 24;

/** The part of a range to which a time belongs. */
export function partAt({ from, until }: TimeRange, at: number): number {
  const part = Math.floor(((at - from) / (until - from)) * partsOfRange);
  return Math.min(Math.max(part, 0), partsOfRange - 1);
}
