import { LtsError } from '../../../../shared/errors/lts-error.js';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import { isSchedule } from '../../../../shared/job/check-schedule.js';
import type { Target } from '../../target.js';

/** Prints which job made this one a duplicate, and what the user can do. */
export async function explainDuplicate(job: Job, existingId: string, target: Target): Promise<string> {
  const name = { task_id: job.task_id ?? '', node_group: job.node_group ?? '' };
  const which = `--task-id ${name.task_id} --group ${name.node_group}`;
  const scheduleStands = await target
    .call('ScheduleService/GetSchedule', { ...name, live_only: true })
    .then(() => true, notFound);
  const there = scheduleStands
    ? `task ${name.task_id} is already a schedule; see: lts schedule get ${which}`
    : `a one-shot job of task ${name.task_id} already waits; see: lts job get ${existingId}`;
  if (scheduleStands === isSchedule(job))
    return job.replace_on_exist === true ? there : `${there}; to replace it with this one: --replace`;
  const mine = scheduleStands ? 'a one-shot job' : 'a schedule';
  return `${there}\n--replace cannot replace ${scheduleStands ? 'a schedule' : 'a one-shot job'} with ${mine}; cancel it first: lts job cancel ${which}`;
}

function notFound(error: unknown): false {
  if (error instanceof LtsError && error.reason === 'NOT_FOUND') return false;
  throw error;
}
