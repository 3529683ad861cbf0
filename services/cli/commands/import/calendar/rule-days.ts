import {
  type CivilDate,
  monthLength,
  toCivilDate,
  toDayNumber,
  weekdayOf,
} from '../../../../../shared/schedule/civil-date.ts';

/*
 * The days of a recurrence rule of RFC 5545, found by testing each day. The iterator of ical.js is not used, because it
 * silently gives wrong days for many rules: week numbers, negative days, positions, and days that a month lacks.
 */

/** The parts of a parsed rule that choose days. */
export interface DayRule {
  freq: string;
  interval: number;
  /** First day of the week. Sunday is 1. */
  wkst: number;
  parts: {
    BYMONTH?: number[] | undefined;
    BYMONTHDAY?: number[] | undefined;
    BYYEARDAY?: number[] | undefined;
    BYWEEKNO?: number[] | undefined;
    BYDAY?: string[] | undefined;
  };
}

const weekdays = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'];

/** Yields the fitting days of each year, month, week or day of a rule, from that of `start` to that of `last`. */
export function* daysByPeriod(rule: DayRule, start: number, last: number): Generator<number[]> {
  const fits = dayTest(rule, start);
  const { year, month } = toCivilDate(start);
  const periodStart = (count: number): number => {
    if (rule.freq === 'YEARLY') return toDayNumber(year + count, 1, 1);
    if (rule.freq === 'MONTHLY')
      return toDayNumber(year + Math.floor((month - 1 + count) / 12), ((month - 1 + count) % 12) + 1, 1);
    return rule.freq === 'WEEKLY' ? weekStart(start, rule) + 7 * count : start + count;
  };
  for (let count = 0; periodStart(count) <= last; count += rule.interval) {
    const days: number[] = [];
    for (let day = periodStart(count), end = periodStart(count + 1); day < end; day++) if (fits(day)) days.push(day);
    yield days;
  }
}

/** Whether a list has a position, counted from 1 or back from -1. A missing list has all. */
export function hasPosition(list: readonly number[] | undefined, position: number, length: number): boolean {
  return list === undefined || list.includes(position) || list.includes(position - length - 1);
}

function dayTest(rule: DayRule, start: number): (day: number) => boolean {
  const { BYMONTH, BYMONTHDAY, BYYEARDAY, BYWEEKNO, BYDAY } = withDefaults(rule, start);
  const wanted = BYDAY?.map((text) => ({ weekday: weekdays.indexOf(text.slice(-2)), nth: Number(text.slice(0, -2)) }));
  const countsInYear = rule.freq === 'YEARLY' && BYMONTH === undefined;
  return (day) => {
    const date = toCivilDate(day);
    if (!hasPosition(BYMONTH, date.month, 12)) return false;
    const [inMonth, inYear] = [placeInMonth(date), placeInYear(day)];
    const nthPlace = inWeeks(countsInYear ? inYear : inMonth);
    return (
      hasPosition(BYMONTHDAY, ...inMonth) &&
      hasPosition(BYYEARDAY, ...inYear) &&
      // A week belongs to the year of its fourth day.
      hasPosition(BYWEEKNO, ...inWeeks(placeInYear(weekStart(day, rule) + 3))) &&
      (wanted?.some(
        ({ weekday, nth }) => weekday === weekdayOf(day) && (nth === 0 || hasPosition([nth], ...nthPlace)),
      ) ??
        true)
    );
  };
}

/** Takes the parts that a rule lacks from its start. */
function withDefaults({ freq, parts }: DayRule, start: number): DayRule['parts'] {
  const { month, day } = toCivilDate(start);
  if (freq === 'DAILY' || parts.BYDAY || parts.BYYEARDAY || (parts.BYWEEKNO && parts.BYMONTHDAY)) return parts;
  if (freq === 'WEEKLY' || parts.BYWEEKNO) return { BYDAY: [weekdays[weekdayOf(start)] ?? ''], ...parts };
  return { ...(freq === 'YEARLY' && { BYMONTH: [month] }), BYMONTHDAY: [day], ...parts };
}

type Place = [position: number, length: number];

function placeInMonth({ year, month, day }: CivilDate): Place {
  return [day, monthLength(year, month)];
}

function placeInYear(day: number): Place {
  const { year } = toCivilDate(day);
  const first = toDayNumber(year, 1, 1);
  return [day - first + 1, toDayNumber(year + 1, 1, 1) - first];
}

/** Returns the place of a day among those with its weekday. */
function inWeeks([position, length]: Place): Place {
  const nth = Math.ceil(position / 7);
  return [nth, nth + Math.floor((length - position) / 7)];
}

function weekStart(day: number, { wkst }: DayRule): number {
  return day - ((weekdayOf(day) - (wkst - 1) + 7) % 7);
}
