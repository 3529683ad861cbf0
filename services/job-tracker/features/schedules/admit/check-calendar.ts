import { fixedPeriodOf, periodRuleOf } from '../../../../../shared/calendar/data-period.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import { splitExpressions } from '../../../../../shared/schedule/lists/cron-list.ts';
import { planOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { Calendars } from '../calendars/calendars.ts';
import { PeriodTimes } from '../periods/period-times.ts';
import { slotsOf } from '../periods/slots.ts';

const maxCheckedTimes = 400;

/** Throws NOT_FOUND if the calendar of a schedule does not exist. Returns a warning about its times. */
export async function checkCalendar(calendars: Calendars, job: Job__Output, now: number): Promise<string | undefined> {
  const plan = job.calendar && planOf(job, now);
  if (!plan?.calendar) return sharedPeriod(job, now);
  const { name } = plan.calendar;
  const open = await calendars.read(name, job.node_group);
  const from = Math.max(now, plan.startAt);
  const next = calendars.shownTimetable({ nodeGroup: job.node_group, taskId: job.task_id }, plan).next(from);
  if (next !== undefined && next <= from + 366 * dayMs)
    return (
      sharedPeriod(job, now) ??
      earlyRun(job, new PeriodTimes(plan, periodRuleOf(job), spreadOf(job.node_group, job.task_id), open), from)
    );
  return `with calendar ${name}, the schedule does not fire within a year; see "lts calendar month ${name}"`;
}

/** Returns a warning if each cron expression alone gives a period one run, but their list gives it several. */
function sharedPeriod(job: Job__Output, now: number): string | undefined {
  const [rule, expressions] = [periodRuleOf(job), splitExpressions(job.cron_expression)];
  const plan = rule && expressions.length > 1 ? planOf(job, now) : undefined;
  if (plan?.times.kind !== 'cron') return undefined;
  const { times } = plan;
  const isOnce = (expression: string): boolean =>
    slotsOf({ ...plan, times: { ...times, expression } }, rule, spreadOf(job.node_group, job.task_id)) !== undefined;
  if (isOnce(times.expression) || !expressions.every(isOnce)) return undefined;
  return 'two of its cron expressions can fire in one data period, which then runs twice; only equal times fire once';
}

function earlyRun(
  { data_period: rule, time_zone: zone, calendar }: Job__Output,
  times: PeriodTimes,
  from: number,
): string | undefined {
  if (!rule || !times.rule || calendar?.shift !== 'CALENDAR_SHIFT_PREVIOUS') return undefined;
  let checked = 0;
  for (const { at, nominal } of times.between(from, from + 366 * dayMs)) {
    const { until, date } = fixedPeriodOf(rule, zone, nominal);
    if (until > nominal || ++checked > maxCheckedTimes) break;
    if (at < until)
      return `the shift PREVIOUS puts a run at ${formatInstant(at)}, before the period of ${date} has ended; NEXT waits for all its data`;
  }
  return undefined;
}
