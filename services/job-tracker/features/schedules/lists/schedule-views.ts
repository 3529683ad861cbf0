import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import { nameOfBounds } from '../../../../../shared/calendar/period-names.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import type { Job } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Schedule } from '../../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { withoutSecrets } from '../../../../../shared/job/built-in-jobs.ts';
import { groupForm } from '../../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../../shared/job/names/name-rule.ts';
import { timeOfId } from '../../../../../shared/ids.ts';
import { neverAt } from '../../../../../shared/schedule/never.ts';
import { planFromText, planOf, type SchedulePlan } from '../../../../../shared/schedule/schedule-plan.ts';
import { jobOfSchedule } from '../../../store/common/open-rules.ts';
import type { DeletedSchedule, PastSchedule, ScheduleRow, ScheduleTask } from '../../../store/schedule-store.ts';
import type { LastRun } from '../../../core/reads/run-periods.ts';
import { pastState } from '../firing/past-state.ts';

/** Converts a stored schedule to its message. Without the job's bytes it has only the job's name and timing. */
export function toSchedule(row: ScheduleRow, nextTimes: number[] = []): Schedule {
  const { nodeGroup, taskId, type, priority, job } = row;
  const plan = planFromText(row.plan);
  return {
    schedule_id: row.id,
    job:
      job === undefined
        ? { task_id: taskId, node_group: nodeGroup, type, priority, ...firing(plan) }
        : withoutSecrets(jobOfSchedule(row.policy, job)),
    job_incomplete: job === undefined,
    state: `SCHEDULE_STATE_${row.state}`,
    next_fire_time: row.nextAt === neverAt ? 0 : (row.nextAt ?? 0),
    last_fire_time: row.lastAt ?? 0,
    fire_count: row.fires + (plan.before?.fires ?? 0),
    ...(row.manualRuns && { manual_count: row.manualRuns, last_manual_time: row.lastManualAt ?? 0 }),
    created_at: plan.before?.createdAt ?? row.createdAt,
    updated_at: row.updatedAt,
    version: row.version,
    next_fire_times: nextTimes.filter((at) => at !== neverAt),
  };
}

/** List items always say how the schedule fires, even if the job relied on defaults. */
export function toListedSchedule(row: ScheduleRow): Schedule {
  const schedule = toSchedule(row);
  const job = { ...schedule.job } as Record<string, unknown>;
  for (const [name, value] of Object.entries(firing(planFromText(row.plan)))) {
    const given = job[name];
    if (!given || (typeof given === 'string' && given.endsWith('_UNSPECIFIED'))) job[name] = value;
  }
  return { ...schedule, job };
}

/** Converts a schedule that has ended to its message, as far as it is kept. */
export function toPastSchedule(past: PastSchedule): Schedule {
  const { id, job, lastAt, endedAt } = past;
  return {
    schedule_id: id,
    job: withoutSecrets(decodeJob(job)),
    state: `SCHEDULE_STATE_${pastState(past)}`,
    last_fire_time: lastAt ?? 0,
    ended_at: endedAt,
  };
}

/** Converts a deleted schedule to an item of a list. */
export function toDeletedSchedule(row: DeletedSchedule, withJob: boolean): Schedule {
  const schedule = toPastSchedule({ ...row, lastAt: undefined, answeredAt: undefined });
  if (withJob) return schedule;
  const job = decodeJob(row.job);
  const { task_id, node_group, type, title, description } = job;
  const plan = planOf(job, timeOfId(row.id));
  return {
    ...schedule,
    job: { task_id, node_group, type, title, description, ...(plan && firing(plan)) },
    job_incomplete: true,
  };
}

export function toLastRun({
  id,
  scheduledAt,
  state,
  endedAt,
  period,
}: LastRun): NonNullable<Schedule['last_runs']>[number] {
  return {
    instance_id: id,
    scheduled_time: scheduledAt,
    state: `INSTANCE_STATE_${state}`,
    ended_at: endedAt,
    period: period ? nameOfBounds(period) : '',
  };
}

function firing({ times, calendar, count: left, before, startAt, endAt }: SchedulePlan): Job {
  const shift = (times.kind === 'cron' && times.shift) || 'UNSPECIFIED';
  const bounds: Job = {
    start_time: startAt,
    end_time: endAt,
    ...(calendar && {
      time_zone: calendar.zone,
      calendar: { name: calendar.name, shift: `CALENDAR_SHIFT_${shift}`, open_day: calendar.openDay ?? 0 },
    }),
  };
  const count = left < 0 ? left : left + (before?.fires ?? 0);
  switch (times.kind) {
    case 'cron':
      return {
        cron_expression: times.expression,
        cron_dialect: `CRON_DIALECT_${times.dialect}`,
        time_zone: times.zone,
        ...bounds,
      };
    case 'repeat':
      return {
        repeat_interval: times.interval,
        repeat_count: count,
        repeat_mode: times.fixedDelay ? 'REPEAT_MODE_FIXED_DELAY' : 'REPEAT_MODE_FIXED_RATE',
        ...bounds,
      };
    case 'window': {
      const window = { from: formatTimeOfDay(times.from), to: formatTimeOfDay(times.to), weekdays: times.weekdays };
      return {
        repeat_interval: times.every,
        repeat_count: count,
        daily_window: window,
        time_zone: times.zone,
        ...bounds,
      };
    }
  }
}

/** Formats milliseconds since midnight as HH:MM or HH:MM:SS. */
function formatTimeOfDay(ms: number): string {
  return new Date(ms).toISOString().slice(11, ms % 60_000 === 0 ? 16 : 19);
}

/** Returns the token of the next page. A group has no space, but a task_id may have some. */
export function toPageToken({ nodeGroup, taskId }: ScheduleTask): string {
  return `${nodeGroup} ${taskId}`;
}

/** Parses a page token. Throws INVALID_ARGUMENT. */
export function fromPageToken(token: string): { nodeGroup: string; taskId: string } | undefined {
  if (token === '') return undefined;
  const [nodeGroup = '', ...rest] = token.split(' ');
  const taskId = rest.join(' ');
  if (!groupForm.test(nodeGroup) || !isTaskId(taskId))
    throw invalidField('page_token', `page_token is ${quoted(token)}; use next_page_token of the page before`);
  return { nodeGroup, taskId };
}
