import { formatRange, wholeDay } from '../../../../../shared/calendar/day-ranges.ts';
import { RuleSet } from '../../../../../shared/calendar/rule-set.ts';
import { dayMs, formatDate, toCivilDate, toDayNumber, weekdayOf } from '../../../../../shared/schedule/civil-date.ts';
import { titleOf } from '../entry.ts';
import type { CalendarEvent } from './calendar-event.ts';

/** A rule of a calendar, as a file for `lts apply` has it. */
export interface FileRule {
  days: string[];
  hours?: string;
  open?: true;
  note?: string;
}

/** Returns one rule for each title and hours. Working days come last, so that they win. */
export function rulesOf(events: readonly CalendarEvent[], keepsHours: boolean): FileRule[] {
  const rules = new Map<string, Omit<FileRule, 'days'> & { days: Set<string> }>();
  for (const event of events.toSorted((a, b) => Number(a.open) - Number(b.open) || a.from - b.from))
    for (const { days, ...hours } of piecesOf(event, keepsHours)) {
      const note = titleOf(event.title);
      const fields = { ...hours, ...(event.open && { open: true as const }), ...(note !== '' && { note }) };
      const key = JSON.stringify(fields);
      rules.set(key, { days: (rules.get(key)?.days ?? new Set<string>()).add(days), ...fields });
    }
  return [...rules.values()].map((rule) => ({ ...rule, days: [...rule.days] }));
}

/** Cuts an event into its whole days, and with `keepsHours` the parts of its first and last day. */
function piecesOf({ from, until }: CalendarEvent, keepsHours: boolean): { days: string; hours?: string }[] {
  const [first, last] = [Math.floor(from / dayMs), Math.ceil(until / dayMs) - 1];
  const hoursOn = (day: number): string =>
    formatRange([Math.max(from - day * dayMs, 0), Math.min(until - day * dayMs, dayMs)]);
  const partial = keepsHours ? [...new Set([first, last])].filter((day) => hoursOn(day) !== '00:00-24:00') : [];
  const [start, end] = [first + Number(partial.includes(first)), last - Number(partial.includes(last))];
  const whole = start > end ? [] : [{ days: [...new Set([start, end])].map(formatDate).join('..') }];
  return [...whole, ...partial.map((day) => ({ days: formatDate(day), hours: hoursOn(day) }))];
}

/**
 * Returns the last year that the file covers. Single events end it, because the holidays that move, such as Easter, are
 * missing afterwards. A last January is not a year: many files end with the next New Year.
 */
export function lastYearOf(events: readonly CalendarEvent[]): number {
  const lastYears = [true, false].flatMap((isRecurring) => {
    const dates = events
      .filter((each) => each.isRecurring === isRecurring)
      .map(({ from }) => toCivilDate(Math.floor(from / dayMs)));
    const last = dates.reduce((max, { year }) => Math.max(max, year), -Infinity);
    const isBegun =
      dates.every(({ year, month }) => year < last || month === 1) && dates.some(({ year }) => year < last);
    return dates.length === 0 ? [] : [!isRecurring && isBegun ? last - 1 : last];
  });
  return Math.min(...lastYears);
}

/** Returns a test of whether rules close all of a day. */
export function closedBy(rules: readonly FileRule[]): (day: number) => boolean {
  const set = new RuleSet(rules);
  return (day) => set.apply(set.deciding(day), wholeDay).length === 0;
}

/** Counts the days from Monday to Friday that the rules close, in each year in which an event begins. */
export function closedWeekdays(
  events: readonly CalendarEvent[],
  rules: readonly FileRule[],
): [year: number, days: number][] {
  const isClosed = closedBy(rules);
  const years = new Set(events.map(({ from }) => toCivilDate(Math.floor(from / dayMs)).year));
  return [...years]
    .toSorted((a, b) => a - b)
    .map((year) => {
      const first = toDayNumber(year, 1, 1);
      const days = Array.from({ length: toDayNumber(year + 1, 1, 1) - first }, (_, at) => first + at);
      return [year, days.filter((day) => weekdayOf(day) % 6 !== 0 && isClosed(day)).length];
    });
}
