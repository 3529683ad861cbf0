import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import { formatLocal } from '../../../../../shared/schedule/instant.ts';
import { planFromText, type SchedulePlan, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import type { Calendars } from '../../../features/schedules/calendars/calendars.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';

/** Explains the next time of a schedule with a calendar. Returns undefined for others, and without a next time. */
export async function explainCalendar(
  calendars: Calendars,
  row: ScheduleRow,
  now: number,
): Promise<WaitCause | undefined> {
  const { nodeGroup, taskId, nextAt } = row;
  const plan = planFromText(row.plan);
  if (plan.calendar === undefined || nextAt === undefined) return undefined;
  const { name, zone, openDay } = plan.calendar;
  const reason = 'WAIT_REASON_CALENDAR';
  const open = await calendars.read(name, nodeGroup).catch((error: unknown) => {
    if (error instanceof LtsError && ['NOT_FOUND', 'INVALID_ARGUMENT'].includes(error.reason)) return error;
    throw error;
  });
  if (open instanceof LtsError) return { reason, message: `schedule ${taskId} does not fire, because ${open.message}` };
  const until = calendars.shown(row).nextAt;
  if (until === undefined)
    return { reason, message: `calendar ${name} closes all times of schedule ${taskId} in the next five years` };
  const message = `schedule ${taskId} fires next in ${roughDuration(Math.max(until - now, 0))}`;
  if (openDay !== undefined)
    return { reason, message: `${message}, on open day ${openDay} of calendar ${name}`, until };
  const plain = timetableOf(withoutShift(plan), spreadOf(nodeGroup, taskId)).next(Math.min(now, nextAt));
  const isDelayed = plan.times.kind === 'repeat' && plan.times.fixedDelay;
  if (plain === undefined || plain === until || (isDelayed && until === nextAt))
    return { reason: 'WAIT_REASON_NOT_DUE', message, until };
  const at = isDelayed ? nextAt : plain;
  const { offset } = zoneOf(zone).at(at);
  const notes = open.notesOf(Math.floor((at + offset) / dayMs));
  const why = notes.length === 0 ? '' : ` (${notes.join(', ')})`;
  return { reason, message: `${message}, by calendar ${name}; without it at ${formatLocal(at, offset)}${why}`, until };
}

function withoutShift(plan: SchedulePlan): SchedulePlan {
  return plan.times.kind === 'cron' ? { ...plan, times: { ...plan.times, shift: undefined } } : plan;
}
