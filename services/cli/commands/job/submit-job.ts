import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { environmentTrace } from '../../../../shared/config/environment-trace.ts';
import { joinTrace } from '../../../../shared/trace/trace-context.ts';
import { jobInNamespace } from '../../../../shared/namespace/groups.ts';
import type { ClientHandler } from '../../command.ts';
import { jobFromOptions, type SubmitOptions } from '../../job-input/job-from-options.ts';
import type { Output } from '../../output/output.ts';
import { exitOfResults, printSubmitted } from './submit-results.ts';
import type { Target } from '../../target.ts';
import { refuseSchedule, waitForResults } from '../../runs/wait-for-results.ts';
import { submitFile } from './submit-file.ts';
import { shellWord } from '../../../../shared/text/shell-word.ts';

/** lts job submit: submits a job from options, or the jobs of a file. */
export const submitJob: ClientHandler<SubmitOptions> = async (call) => {
  const { options, target, output } = call;
  if (options.file !== undefined) return submitFile(options.file, call);
  const given = jobInNamespace(target.namespace, jobFromOptions(options, systemClock.now()));
  const job = joinTrace(given, environmentTrace());
  if (options.wait) refuseSchedule(isSchedule(job) ? job : undefined);
  const result = await submitOne(job, target);
  const exit = exitOfResults([result], options.failOnDuplicate);
  const waits = options.wait && exit === 'ok';
  if (!waits) await printSubmitted([{ job, result }], output);
  await printHint(job, result, target, output);
  return waits ? waitForResults([{ job, result }], options.waitTimeout, target, output) : exit;
};

async function printHint(job: Job, result: SubmitResult__Output, target: Target, output: Output): Promise<void> {
  if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    output.message(await explainDuplicate(job, result.existing_instance_id, target));
  else if (isSchedule(job))
    output.message(
      `a schedule; see: lts schedule get --task-id ${shellWord(job.task_id ?? '')} --group ${job.node_group}`,
    );
}

async function submitOne(job: Job, target: Target): Promise<SubmitResult__Output> {
  const { result } = await target.call('JobService/SubmitJob', { job });
  if (result === null) throw new LtsError('INTERNAL', 'the answer holds no result');
  return result;
}

/** Describes which job made this one a duplicate, and what the user can do. */
async function explainDuplicate(job: Job, existingId: string, target: Target): Promise<string> {
  const name = { task_id: job.task_id ?? '', node_group: job.node_group ?? '' };
  const which = `--task-id ${shellWord(name.task_id)} --group ${name.node_group}`;
  const scheduleStands = await target
    .call('ScheduleService/GetSchedule', { ...name, live_only: true })
    .then(() => true, notFound);
  const there = scheduleStands
    ? `task ${name.task_id} is already a schedule; see: lts schedule get ${which}`
    : `a one-shot job of task ${name.task_id} already waits; see: lts job get ${existingId}`;
  if (scheduleStands === isSchedule(job))
    return job.replace_on_exist === true ? there : `${there}; to replace it with this one: --replace`;
  const removal = scheduleStands ? 'delete it first: lts schedule delete' : 'cancel it first: lts job cancel';
  const mine = scheduleStands ? 'a one-shot job' : 'a schedule';
  return `${there}\n--replace cannot replace ${scheduleStands ? 'a schedule' : 'a one-shot job'} with ${mine}; ${removal} ${which}`;
}

function notFound(error: unknown): false {
  if (error instanceof LtsError && error.reason === 'NOT_FOUND') return false;
  throw error;
}
