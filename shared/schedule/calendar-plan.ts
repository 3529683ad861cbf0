import { LtsError } from '../errors/lts-error.ts';
import type { CalendarUse } from '../grpc/generated/lts/v1/CalendarUse.ts';
import { type CronFields, dayTable, type Shift } from './cron-fields.ts';
import { CronTimetable } from './cron-timetable.ts';
import type { Timetable } from './timetable.ts';
import { zoneOf } from './zone.ts';
import { CronList } from './lists/cron-list.ts';

/** The calendar of a schedule. A shift is part of its times, because it changes the candidates. */
export interface CalendarPlan {
  name: string;
  zone: string;
  /** The open day of each month on which the schedule fires, from 1, or from -1 at the end. */
  openDay?: number;
}

const allDays = dayTable(() => -1);

export function shiftOf(use: CalendarUse | null | undefined): Shift | undefined {
  return (['NEXT', 'PREVIOUS'] as const).find((shift) => use?.shift === `CALENDAR_SHIFT_${shift}`);
}

/**
 * Returns the calendar of a schedule. Throws INVALID_ARGUMENT if it does not go with the other fields.
 *
 * @param candidates the times of the schedule, without bounds
 */
export function calendarPlanOf(
  use: CalendarUse,
  zone: string,
  expression: string,
  candidates: Timetable,
): CalendarPlan {
  const { name = '', open_day: openDay = 0 } = use;
  if (name === '') refuse('calendar.name is not given; see "lts calendar list"');
  if (zone === '') refuse(`calendar ${name} needs the time_zone in which its days begin, such as Europe/Berlin or UTC`);
  zoneOf(zone);
  const isShifted = shiftOf(use) !== undefined;
  if (!isShifted && openDay === 0) return { name, zone };
  if (isShifted && openDay !== 0) refuse('both calendar.shift and calendar.open_day are given; give one of them');
  const field = isShifted ? 'calendar.shift' : 'calendar.open_day';
  if (candidates instanceof CronList)
    refuse(`${field} chooses the day of one cron expression; leave it out, or give each expression its own schedule`);
  if (!(candidates instanceof CronTimetable))
    refuse(`${field} chooses the day of a cron expression, so it does not go with an interval; leave it out`);
  if (/[\dL]W/i.test(expression)) refuse(`both ${field} and the W in "${expression}" move the day; leave the W out`);
  if (!isShifted && !hasAllDays(candidates.fields))
    refuse(`calendar.open_day chooses the day, so the days in "${expression}" would have no effect; write * for them`);
  return isShifted ? { name, zone } : { name, zone, openDay };
}

function hasAllDays({ days }: CronFields): boolean {
  return days.every((bits, shape) => bits === allDays[shape]);
}

function refuse(message: string): never {
  throw new LtsError('INVALID_ARGUMENT', message);
}
