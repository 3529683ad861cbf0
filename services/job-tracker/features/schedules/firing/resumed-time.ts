import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { ReadPlan } from './plan-cache.ts';
import { RanTimes } from './ran-times.ts';

/** Returns when a schedule fires next if it is resumed now. Throws NEVER_FIRES. */
export function resumedTime(row: ScheduleRow, { plan, timetable }: ReadPlan, now: number): number {
  const { times, endAt, count, before } = plan;
  const ran = new RanTimes(row);
  const next =
    times.kind === 'repeat' && times.fixedDelay
      ? afterDelay(ran, timetable, now + times.interval)
      : // A time that has run does not run again, also when the clock has been set back since.
        ran.next(timetable, now);
  if (next === undefined || (endAt !== 0 && next > endAt))
    throw new LtsError(
      'NEVER_FIRES',
      `schedule ${row.taskId} of group ${row.nodeGroup} has no time left at which it could fire; submit it again with other times, or delete it`,
    );
  if (count >= 0 && row.fires >= count)
    throw new LtsError(
      'NEVER_FIRES',
      `schedule ${row.taskId} of group ${row.nodeGroup} has had all its ${count + (before?.fires ?? 0)} runs; submit it again, or delete it`,
    );
  return next;
}

function afterDelay(ran: RanTimes, timetable: Timetable, from: number): number | undefined {
  const next = timetable.next(from);
  return next !== undefined && ran.has(next) ? next + 1 : next;
}
