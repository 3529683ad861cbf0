import { isDeepStrictEqual } from 'node:util';
import type { OpenTimes } from '../../../../../shared/calendar/open-times.ts';
import { OpenTimetable } from '../../../../../shared/calendar/open-timetable.ts';
import { dayMs, formatDate } from '../../../../../shared/schedule/civil-date.ts';
import { formatLocal } from '../../../../../shared/schedule/instant.ts';
import { maxShiftDays } from '../../../../../shared/schedule/next-local.ts';
import { type SchedulePlan, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import { isMoved } from '../periods/slots.ts';

/** Two versions of a calendar. */
export type Versions = readonly [before: OpenTimes, after: OpenTimes];

const comparedDays = 5 * 366;
const maxNamedDays = 5;
/** Maximum times of a schedule that are compared near one day, and maximum such days. */
const [maxComparedTimes, maxComparedChanges] = [1_500, 60];

/** Returns the days that differ, from those that can still move a run until five years ahead. */
export function changedDays([before, after]: Versions, now: number): number[] {
  const days = Array.from({ length: comparedDays }, (_, i) => Math.floor(now / dayMs) - maxShiftDays + i);
  return days.filter((day) => !isDeepStrictEqual(before.rangesOf(day), after.rangesOf(day)));
}

/** Describes changed days, such as "opens 2026-12-31; closes 2027-01-01". */
export function describeDays([before, after]: Versions, days: readonly number[]): string {
  const verbOf = (day: number): string =>
    before.isOpen(day) ? (after.isOpen(day) ? 'changes the hours of' : 'closes') : 'opens';
  return [...new Set(days.map(verbOf))]
    .map((verb) => {
      const own = days.filter((day) => verbOf(day) === verb);
      const more = own.length > maxNamedDays ? ` and ${own.length - maxNamedDays} more` : '';
      return `${verb} ${own.slice(0, maxNamedDays).map(formatDate).join(', ')}${more}`;
    })
    .join('; ');
}

/** Describes the first future difference in the times of a schedule, or returns undefined if none is found. */
export function describeEffect(
  plan: SchedulePlan,
  spread: string,
  versions: Versions,
  days: readonly number[],
  now: number,
): string | undefined {
  const { calendar, startAt, endAt } = plan;
  if (calendar === undefined) return undefined;
  const [before, after] = versions.map(
    (open) => new OpenTimetable(timesWithoutBounds(plan.times, spread), open, calendar),
  ) as [OpenTimetable, OpenTimetable];
  const zone = zoneOf(calendar.zone);
  const local = (time: number): string => formatLocal(time, zone.at(time).offset);
  const reach = isMoved(plan) ? maxShiftDays : 0;
  let from = Math.max(now, startAt);
  for (const day of days.filter((each) => (each + reach + 2) * dayMs > from).slice(0, maxComparedChanges)) {
    const midnight = day * dayMs - zone.at(day * dayMs).offset;
    const until = Math.min(midnight + (reach + 1) * dayMs, endAt === 0 ? Infinity : endAt + 1);
    from = Math.max(from, midnight - reach * dayMs);
    for (let left = maxComparedTimes; left > 0 && from < until; left--) {
      const [old, changed] = [before.next(from, until) ?? until, after.next(from, until) ?? until];
      if (changed < old) return `now has the time ${local(changed)}`;
      if (old < changed) return `no longer has the time ${local(old)}`;
      // Rules of calendars rarely differ within a minute.
      from = Math.min(old + 60_000, until);
    }
  }
  return undefined;
}
