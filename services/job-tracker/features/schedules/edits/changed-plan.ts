import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import {
  phaseOf,
  planOf,
  planToText,
  type SchedulePlan,
  timetableOf,
} from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { ChangedJob } from './changed-job.ts';
import { replacedSeries } from '../../../store/ran-record.ts';
import { RanTimes } from '../firing/ran-times.ts';

/** Fields that determine the scheduled times, except for the end. */
export const timingFields: readonly string[] = [
  'cron_expression',
  'cron_dialect',
  'time_zone',
  'dst_gap',
  'dst_overlap',
  'trigger_time',
  'repeat_interval',
  'repeat_mode',
  'start_time',
  'daily_window',
  'calendar',
];
/** Fields that do not move the grid of a repeat. */
const calendarFields = ['time_zone', 'calendar'];

/** A schedule before the change. */
export interface CurrentSchedule {
  row: ScheduleRow;
  plan: SchedulePlan;
  job: Job__Output;
}

/**
 * Returns the plan of a changed schedule. Unless a timing field changes, its next time and its grid stay, and its
 * earlier runs still count. Throws INVALID_ARGUMENT, or NEVER_FIRES if it has no time left.
 */
export function changedPlan(
  { row, plan: old, job: oldJob }: CurrentSchedule,
  { job, names }: ChangedJob,
  now: number,
): { plan: SchedulePlan; nextAt: number | undefined } {
  const plan = planOf(job, now);
  if (plan === undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `without cron_expression and repeat_interval task ${row.taskId} is not a schedule; give one of them, or delete the schedule`,
    );
  const isNewTiming = timingFields.some(
    (name) => names.has(name) && !(old.times.kind === 'repeat' && calendarFields.includes(name)),
  );
  if (!isNewTiming) Object.assign(plan, { times: old.times, startAt: old.startAt });
  else if (
    plan.times.kind === 'repeat' &&
    old.times.kind === 'repeat' &&
    row.lastAt !== undefined &&
    !plan.times.fixedDelay &&
    !job.trigger_time &&
    !job.start_time
  )
    // The new interval counts from the last fire.
    plan.times.first = phaseOf(row.lastAt, plan.times.interval);
  const fires = firesBefore(old, oldJob) + row.fires;
  plan.before = { fires, createdAt: old.before?.createdAt ?? row.createdAt };
  if (plan.count >= 0) {
    plan.count -= fires;
    if (plan.count <= 0) throw neverFires(row, `has had ${fires} runs, and repeat_count is ${job.repeat_count}`);
  }
  if (row.state === 'SUSPENDED') return { plan, nextAt: undefined };
  const nextAt = isDelay(old, plan) ? row.nextAt : nextOf(row, plan, now);
  if (nextAt === undefined ? !isDelay(old, plan) : plan.endAt !== 0 && nextAt > plan.endAt)
    throw neverFires(row, 'would have no time left in the future');
  return { plan, nextAt };
}

/** Returns the number of runs before the last edit. Earlier releases stored it only as a lower remaining count. */
function firesBefore({ before, count }: SchedulePlan, { repeat_count: all }: Job__Output): number {
  return before?.fires ?? (all > 0 && count >= 0 ? all - count : 0);
}

/** A delay counts from the end of a run, so a change applies from the next run on. */
function isDelay(...plans: SchedulePlan[]): boolean {
  return plans.every(({ times }) => times.kind === 'repeat' && times.fixedDelay);
}

function nextOf(row: ScheduleRow, plan: SchedulePlan, now: number): number | undefined {
  const replaced = { ...row, ...replacedSeries(row, { createdAt: now, plan: planToText(plan) }) };
  return new RanTimes(replaced).next(timetableOf(plan, spreadOf(row.nodeGroup, row.taskId)), now);
}

function neverFires({ nodeGroup, taskId }: ScheduleRow, why: string): LtsError {
  return new LtsError('NEVER_FIRES', `schedule ${taskId} of group ${nodeGroup} ${why}; give it times in the future`);
}
