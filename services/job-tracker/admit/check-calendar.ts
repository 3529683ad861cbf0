import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { dayMs } from '../../../shared/schedule/civil-date.js';
import { planOf } from '../../../shared/schedule/schedule-plan.js';
import type { Calendars } from '../schedule/calendars.js';

/** Throws NOT_FOUND if the calendar of a schedule does not exist. Returns a warning if it closes a year of its times. */
export async function checkCalendar(calendars: Calendars, job: Job__Output, now: number): Promise<string | undefined> {
  const plan = job.calendar && planOf(job, now);
  if (!plan?.calendar) return undefined;
  const { name } = plan.calendar;
  await calendars.read(name, job.node_group);
  const from = Math.max(now, plan.startAt);
  const next = calendars.shownTimetable({ nodeGroup: job.node_group, taskId: job.task_id }, plan).next(from);
  if (next !== undefined && next <= from + 366 * dayMs) return undefined;
  return `with calendar ${name}, the schedule does not fire within a year; see "lts calendar month ${name}"`;
}
