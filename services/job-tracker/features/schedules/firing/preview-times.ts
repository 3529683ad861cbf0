import { formatRange } from '../../../../../shared/calendar/day-ranges.ts';
import { OpenTimetable } from '../../../../../shared/calendar/open-timetable.ts';
import { entryNameCheck } from '../../../../../shared/catalog/field-checks.ts';
import type { ReceivedOf, ReplyOf } from '../../../../../shared/grpc/methods.ts';
import { refuse, text } from '../../../../../shared/job/field-checks.ts';
import { calendarPlanOf } from '../../../../../shared/schedule/calendar-plan.ts';
import { formatDate, monthLength, parseDate, toCivilDate } from '../../../../../shared/schedule/civil-date.ts';
import { cron } from '../../../../../shared/schedule/cron.ts';
import { eachFire, type PreviewedFire } from '../../../../../shared/schedule/preview.ts';
import { cronTimes } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { timeSlices } from '../../../../../shared/time/time-slices.ts';
import type { Calendars } from '../calendars/calendars.ts';

/** Returns the next times of an expression. */
export async function previewSchedule(
  calendars: Calendars,
  request: ReceivedOf<'ScheduleService/PreviewSchedule'>,
  clock: Clock,
): Promise<ReplyOf<'ScheduleService/PreviewSchedule'>> {
  const { from, count, calendar: use, spread_by: spread } = request;
  text(512)(spread, 'spread_by');
  const times = cronTimes(request);
  const candidates = cron({ ...times, spread });
  const calendar = use && calendarPlanOf(use, times.zone, times.expression, candidates);
  const timetable = calendar
    ? new OpenTimetable(
        candidates,
        await calendars.read(calendar.name, userOf(request.namespace, calendar.name)),
        calendar,
      )
    : candidates;
  const giveWay = timeSlices(clock);
  const fires: PreviewedFire[] = [];
  for (const fire of eachFire(timetable, times.zone, from || clock.now(), count || 10)) {
    fires.push(fire);
    await giveWay();
  }
  return {
    spread: spread !== '',
    fire_times: fires.map(({ at }) => at),
    shifted_fire_times: fires.filter(({ remark }) => remark !== '').map(({ at }) => at),
  };
}

/** Returns the days of a month in a calendar. */
export async function previewCalendar(
  calendars: Calendars,
  { name, month, namespace }: ReceivedOf<'ScheduleService/PreviewCalendar'>,
): Promise<ReplyOf<'ScheduleService/PreviewCalendar'>> {
  entryNameCheck(name, 'name');
  const first = parseDate(`${month}-01`) ?? refuse('month', month, 'give a month such as 2026-10');
  const open = await calendars.read(name, userOf(namespace, name));
  const date = toCivilDate(first);
  return {
    days: Array.from({ length: monthLength(date.year, date.month) }, (_, i) => ({
      date: formatDate(first + i),
      open_hours: open.rangesOf(first + i).map(formatRange),
      notes: open.notesOf(first + i),
    })),
  };
}

/** Returns a name in the namespace for which a preview reads its calendar. */
function userOf(namespace: string, calendar: string): string {
  return namespace ? `${namespace}:*` : calendar;
}
