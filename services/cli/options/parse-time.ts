import { isInSeconds } from '../../../shared/job/field-checks.ts';
import { parseInstant } from '../../../shared/schedule/instant.ts';
import { parseDuration } from '../../../shared/time/duration.ts';
import { UsageError } from '../usage-error.ts';

/** Pattern of `date +%Y%m%d`, optionally with minutes or seconds. Read as milliseconds, it would be decades off. */
export const dateInDigits = /^20\d\d(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])(\d{4}|\d{6})?$/;

/** Parses "now", "+5s", ISO 8601 or milliseconds since 1970, and returns milliseconds. Throws UsageError. */
export function parseTime(flag: string, value: string, nowMs: number): number {
  if (value === 'now') return nowMs;
  const delayMs = value.startsWith('+') ? parseDuration(value.slice(1)) : undefined;
  if (delayMs !== undefined) return nowMs + delayMs;
  // Dates without a zone are refused, because they would mean another moment on each machine.
  const isDate = /^\d{4}-\d\d-\d\d/.test(value) || dateInDigits.test(value);
  const time = isDate && !/T/i.test(value) ? undefined : parseInstant(value);
  if (time === undefined && isDate)
    throw new UsageError(
      `${flag} ${value} is not an exact moment: give the time and its zone, such as 2026-12-31T23:00:00Z or 2026-12-31T23:00:00+01:00`,
    );
  if (time === undefined)
    throw new UsageError(
      `${flag} ${value} is not a time such as 2026-12-31T23:00:00Z, +5s, or milliseconds since 1970`,
    );
  if (isInSeconds(time) && !isDate)
    throw new UsageError(`${flag} ${value} is in seconds; give milliseconds since 1970, here ${time * 1_000}`);
  return time;
}

/** Like parseTime, but also accepts past times such as "-5s". */
export function parsePastTime(flag: string, value: string, nowMs: number): number {
  if (/^\d.*[a-z]$/iu.test(value) && parseDuration(value) !== undefined)
    throw new UsageError(`${flag} ${value} is not a time; for that long ago, write -${value}`);
  const agoMs = value.startsWith('-') ? parseDuration(value.slice(1)) : undefined;
  return agoMs === undefined ? parseTime(flag, value, nowMs) : nowMs - agoMs;
}

/**
 * Converts --from and --before to request fields, in which 0 means no limit. Throws UsageError.
 *
 * @param prefix prefix of the two flags, such as --due-
 */
export function parsePeriod(
  from: string | undefined,
  before: string | undefined,
  nowMs: number,
  prefix = '--',
): { time_from: number; time_before: number } {
  const start = from === undefined ? 0 : parsePastTime(`${prefix}from`, from, nowMs);
  if (before === undefined) return { time_from: start, time_before: 0 };
  // An end of 0 would select everything.
  const end = parsePastTime(`${prefix}before`, before, nowMs) || 1;
  if (from !== undefined && start >= end)
    throw new UsageError(
      `${prefix}from ${from} is not earlier than ${prefix}before ${before}; give the earlier time in ${prefix}from`,
    );
  return { time_from: start, time_before: end };
}
