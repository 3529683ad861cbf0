import { quoted } from '../../../../../shared/errors/quoted.ts';
import { dayMs, parseDate, weekdayOf } from '../../../../../shared/schedule/civil-date.ts';
import { dayNames, monthNames } from '../../../../../shared/schedule/field-parser.ts';
import { UsageError } from '../../../usage-error.ts';

/** Order of the day and the month in dates that end with the year. */
export type DateOrder = 'dmy' | 'mdy';

/** The time of midnight, which spreadsheets add to a date. */
export const midnightSuffix = /[T ]0?0:00(:00(\.0+)?)?Z?$/;
const weekdayPrefix = /^(sun|mon|tue|wed|thu|fri|sat)[a-z]*\.?,? /i;

/** Reads yes or no. Undefined for any other text. */
export function parseFlag(cell: string): boolean | undefined {
  if (/^(true|yes|y|t|1(\.0+)?|是|ja|oui|wahr|vrai)$/i.test(cell)) return true;
  return /^(false|no|n|f|0(\.0+)?|否|nein|non|falsch|faux)$/i.test(cell) ? false : undefined;
}

/** Reads a time such as 13:00 or 1:00:00 PM as milliseconds from midnight. Undefined for any other text. */
export function parseTime(cell: string): number | undefined {
  const [, hour, minute, second = 0, half] = /^(\d\d?):([0-5]\d)(?::([0-5]\d))?\s*(?:([ap])m)?$/i.exec(cell) ?? [];
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0);
  const time = ((hours * 60 + Number(minute)) * 60 + Number(second)) * 1_000;
  return time <= dayMs ? time : undefined;
}

/** Returns the day number of a date in each order of day and month in which it is valid. */
export function possibleDays(cell: string): number[] {
  return (['dmy', 'mdy'] as const).map((order) => parseDay(cell, order)).filter((day) => typeof day === 'number');
}

export function isDate(cell: string): boolean {
  return possibleDays(cell).length > 0;
}

/** Returns the day number of a date. Throws UsageError. */
export function dayOf(cell: string, order: DateOrder | undefined, place: string): number {
  const day = parseDay(cell, order);
  if (day === 'ambiguous')
    throw new UsageError(
      `${place} has the date ${quoted(cell)}; say with --date-order whether its day or its month is first`,
    );
  if (day === undefined) throw new UsageError(`${place} has ${quoted(cell)}, which is no date such as 2026-12-31`);
  const [written, actual] = [weekdayPrefix.exec(cell)?.[1]?.toUpperCase(), dayNames[weekdayOf(day)]];
  if (written !== undefined && written !== actual)
    throw new UsageError(`${place} has ${quoted(cell)}, but the weekday of that date is ${actual}`);
  return day;
}

function parseDay(cell: string, order: DateOrder | undefined): number | 'ambiguous' | undefined {
  const parts = partsOf(cell.replace(midnightSuffix, '').replace(weekdayPrefix, ''), order);
  return parts === 'ambiguous' ? parts : parseDate(parts.map((part) => part.padStart(2, '0')).join('-'));
}

/** Splits a date into year, month and day. Returns none if it has no known form. */
function partsOf(text: string, order: DateOrder | undefined): string[] | 'ambiguous' {
  const yearFirst = /^(\d{4})[-/.年](\d\d?)[-/.月](\d\d?)日?$/.exec(text) ?? /^(\d{4})(\d\d)(\d\d)$/.exec(text);
  if (yearFirst !== null) return yearFirst.slice(1);
  const [, first = '', mark, second = '', year] =
    /^(\d\d?|[a-z]{3,9})([-/. ]) ?(\d\d?|[a-z]{3,9})[-/., ] ?(\d{4})$/i.exec(text) ?? [];
  if (year === undefined) return [];
  const monthOf = (name: string): string =>
    String(monthNames.findIndex((month) => name.toUpperCase().startsWith(month)) + 1);
  if (/\D/.test(first)) return [year, monthOf(first), second];
  if (/\D/.test(second)) return [year, monthOf(second), first];
  // Dates with dots have the day first everywhere.
  const known = order ?? (mark === '.' ? 'dmy' : undefined);
  return known === undefined ? 'ambiguous' : known === 'dmy' ? [year, second, first] : [year, first, second];
}
