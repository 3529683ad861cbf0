/** The start of an interval that its job does not name. An export writes it, so that a copy continues the same times. */
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';

/** Returns the start as a `trigger_time`, or undefined if the schedule needs none. */
export function intervalStart(schedule: Schedule__Output): number | undefined {
  const { job, created_at: createdAt, next_fire_time: next, last_fire_time: last } = schedule;
  if (!job?.repeat_interval || job.daily_window || job.trigger_time || job.start_time) return undefined;
  if (job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY') return next || (last ? last + job.repeat_interval : createdAt);
  // The first time of the grid, which is the same in each export.
  return createdAt + (Math.max(0, (next || last) - createdAt) % job.repeat_interval);
}

/** Removes a `trigger_time` from a job that only says when the stored schedule fires anyway. */
export function withoutIntervalStart(job: Job, schedule: Schedule__Output): Job {
  const { trigger_time: given, ...others } = job;
  const start = intervalStart(schedule);
  if (start === undefined || Number(job.repeat_interval) !== schedule.job?.repeat_interval) return job;
  const isDelayed = [job, schedule.job].every(({ repeat_mode: mode }) => mode === 'REPEAT_MODE_FIXED_DELAY');
  return (isDelayed ? Number(given) <= start : Number(given) === start) ? others : job;
}
