import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { errorOf } from '../../../../shared/grpc/submit-refusal.ts';
import type { Target } from '../../target.ts';
import { crontabFields } from './job-from-entry.ts';

/** Returns the schedule's job with the crontab-controlled fields taken from `job`. */
export function withCrontabFields({ job: stored }: Schedule__Output, job: Job): Job {
  const { placement: _placement, rely_on_prev_cycle: _overlap, blocking_policy: _limit, ...own } = job;
  const { environment = {}, plain_variables: plain = [] } = job.script ?? {};
  const names = new Set([...(stored?.script?.plain_variables ?? []), ...plain]);
  const script = {
    ...stored?.script,
    ...job.script,
    plain_variables: [...names].filter((name) => Object.hasOwn(environment, name)),
  };
  return { ...(stored as Job), payload: Buffer.alloc(0), ...own, script };
}

/** Creates schedules. Returns the error of each job, if any. */
export async function createSchedules(jobs: Job[], target: Target): Promise<(LtsError | undefined)[]> {
  const replacing = jobs.map((job) => ({ ...job, replace_on_exist: true }));
  return (await target.submit(replacing)).map((result) => errorOf(result));
}

/**
 * Updates a schedule to the job from `withCrontabFields`. A suspended schedule stays suspended. Rejects with an
 * LtsError.
 */
export async function changeSchedule(known: Schedule__Output, job: Job, target: Target): Promise<void> {
  const { node_group = '', task_id = '', instance_id = '' } = job;
  const request = { node_group, task_id, instance_id, job, fields: [...crontabFields], version: known.version };
  try {
    await target.call('ScheduleService/UpdateSchedule', request);
  } catch (error) {
    // The role submit can only replace a schedule, which would resume it.
    if (!(error instanceof LtsError) || error.reason !== 'NOT_PERMITTED' || known.state !== 'SCHEDULE_STATE_ACTIVE')
      throw error;
    const [refusal] = await createSchedules([job], target);
    if (refusal !== undefined) throw refusal;
  }
}
