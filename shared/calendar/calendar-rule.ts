import type { CalendarRule } from '../grpc/generated/lts/v1/CalendarRule.ts';
import { refuse } from '../job/field-checks.ts';
import { dayMs, parseDate, weekdayOf } from '../schedule/civil-date.ts';
import { daysOfMonth } from '../schedule/cron-fields.ts';
import { CronTimetable } from '../schedule/cron-timetable.ts';
import { cron } from '../schedule/cron.ts';
import { parseTimeOfDay, parseWeekdays } from '../schedule/window-text.ts';
import { type DayRange, union, wholeDay } from './day-ranges.ts';

/** A local month. `first` is its first day, counted from 1970-01-01. */
export interface Month {
  year: number;
  month: number;
  first: number;
}

/** A parsed rule. */
export interface ParsedRule {
  /** Returns the days of a month that the rule fits, as bits. The lowest is the 1st. */
  daysOf(month: Month): number;
  /** The parts of a fitting day that the rule decides. */
  ranges: readonly DayRange[];
  open: boolean;
  note: string;
}

const maxWarnings = 5;
const dayRule =
  'give a date such as 2026-10-01, a yearly date such as 12-25, a weekday such as SAT, or a range such as 2026-10-01..2026-10-07, 12-24..01-02 or SAT-SUN';

/** Parses a rule. `field` names it in errors. Throws INVALID_ARGUMENT or CRON_INVALID. */
export function parseRule(rule: CalendarRule, field: string): ParsedRule {
  const { days = [], hours = '', cron: expression = '', open = false, note = '' } = rule;
  const hasTimes = days.length > 0 || hours !== '';
  if (expression !== '') {
    if (hasTimes) refuse(`${field}.cron`, expression, 'it stands alone; move days and hours into a rule of their own');
    return { ...parseCron(expression, `${field}.cron`), open, note };
  }
  if (!hasTimes) refuse(`${field}.days`, '', 'give days, hours or cron; MON-SUN means all days');
  const lists = days.map((text, i) => parseDays(text) ?? refuse(`${field}.days[${i}]`, text, dayRule));
  const ranges = hours === '' ? wholeDay : parseHours(hours, `${field}.hours`);
  const daysOf = (month: Month): number =>
    lists.reduce((bits, list) => bits | list(month), lists.length === 0 ? -1 : 0);
  return { daysOf, ranges, open, note };
}

/** Warns of valid rules that look like a night, but fit the morning and the evening of the same day. */
export function midnightWarnings(rules: readonly CalendarRule[]): string[] {
  return rules
    .flatMap(({ days = [], hours = '' }, i) => {
      if (days.length === 0 || days.includes('MON-SUN') || hours === '' || parseHours(hours, 'hours').length < 2)
        return [];
      const [from, until] = hours.split('-');
      const named = `${days.slice(0, 3).join(', ')}${days.length > 3 ? ', ...' : ''}`;
      return `rules[${i}] fits 00:00-${until} and ${from}-24:00 of the same day; for the night, write { days: [${named}], hours: ${from}-24:00 } and a second rule for the day after with hours: 00:00-${until}`;
    })
    .slice(0, maxWarnings);
}

function parseDays(text: string): ParsedRule['daysOf'] | undefined {
  const [first = '', last = first, ...more] = text.split('..').map((part) => part.trim());
  if (more.length > 0 || (first === '' && last === '')) return undefined;
  if (/^[a-z]{3}((-|\.\.)[a-z]{3})?$/i.test(text)) {
    const weekdays = parseWeekdays([text.replace('..', '-')]);
    // The weekdays in six weeks from a Sunday.
    const weeks = weekdays?.reduce((bits, weekday) => bits + 0x8_1020_4081 * 2 ** (weekday % 7), 0);
    return weeks === undefined ? undefined : (month) => (weeks / 2 ** weekdayOf(month.first)) | 0;
  }
  const [start, end] = [parseYearly(first), parseYearly(last)];
  if (start !== undefined && end !== undefined)
    return ({ month }) => {
      const [fromStart, untilEnd] = [daysBetween(start - month * 100, 31), daysBetween(1, end - month * 100)];
      return start <= end ? fromStart & untilEnd : fromStart | untilEnd;
    };
  const [from, to] = [first === '' ? -Infinity : parseDate(first), last === '' ? Infinity : parseDate(last)];
  if (from === undefined || to === undefined || from > to) return undefined;
  return (month) => daysBetween(from - month.first + 1, to - month.first + 1);
}

/** Returns the bits of the days of a month from `first` to `last`, which may lie outside of it. */
function daysBetween(first: number, last: number): number {
  return first > 31 || last < 1 ? 0 : (-1 << (Math.max(first, 1) - 1)) & (-1 >>> (32 - Math.min(last, 31)));
}

/** Parses 12-25 to 1225. */
function parseYearly(text: string): number | undefined {
  // 2000 has a leap day.
  return parseDate(`2000-${text}`) === undefined ? undefined : Number(text.replace('-', ''));
}

function parseHours(text: string, field: string): readonly DayRange[] {
  const times = text.split('-').map(parseTimeOfDay);
  // 24:00 is parsed as the last millisecond of the day.
  const [from, until] = times.map((time) => (time === dayMs - 1 ? dayMs : time));
  if (times.length !== 2 || from === undefined || until === undefined || from === until || from === dayMs)
    return refuse(field, text, 'give two different times of the day, such as 09:00-17:00');
  const ranges: DayRange[] =
    from < until
      ? [[from, until]]
      : [
          [0, until],
          [from, dayMs],
        ];
  return ranges.filter(([start, end]) => start < end);
}

function parseCron(expression: string, field: string): Pick<ParsedRule, 'daysOf' | 'ranges'> {
  const timetable = cron({ expression, dialect: 'AUTO', zone: '', gap: 'DEFAULT', overlap: 'DEFAULT', spread: '' });
  if (!(timetable instanceof CronTimetable))
    return refuse(field, expression, 'give an expression with fields, one in each rule');
  const { seconds, minutes, hours, days, months, years } = timetable.fields;
  const count = Array.from({ length: 60 }, (_, second) => seconds.has(second)).filter(Boolean).length;
  if (!seconds.has(0) || (count !== 1 && count !== 60))
    refuse(field, expression, 'a rule fits whole minutes, so give 0 or * as the second');
  const matching = Array.from({ length: 1_440 }, (_, minute) => minute).filter(
    (minute) => hours.has(Math.floor(minute / 60)) && minutes.has(minute % 60),
  );
  return {
    daysOf: ({ year, month }) => (months.has(month) && (years?.has(year) ?? true) ? daysOfMonth(days, year, month) : 0),
    ranges: union(
      matching.map((minute) => [minute * 60_000, (minute + 1) * 60_000]),
      [],
    ),
  };
}
