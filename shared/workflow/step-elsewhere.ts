import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { stepOfPart } from './changed-steps.ts';

/*
 * A step in another group is a job of that group. In the workflow it is a proxy: an inner workflow of the same name with
 * this one step, whose worker submits the job and waits for it. A part of a batch reaches another group in the same way.
 */

/** Name of the step in the proxy of a part. The part's own name may be any text, which that of a step may not. */
export const partStepName = 'lts.part';

/** The proxy of a step whose job runs in another group. */
export function proxyOf(name: string, job: Job): Job {
  return { type: 'lts.workflow', workflow: { steps: [{ name, job }] } };
}

/** The only step of a workflow, if its job runs in another group. An item run has none. */
export function onlyStepElsewhere({ workflow, node_group: group }: Job): Step | undefined {
  const [step, more] = workflow?.steps ?? [];
  return more === undefined && !step?.for_each && (step?.job?.node_group || group) !== group ? step : undefined;
}

/** The step that a proxy stands for, or the part as a step with its name. Undefined for any other job. */
export function proxiedStep(job: Job): Step | undefined {
  const step = onlyStepElsewhere(job);
  if (step === undefined || job.parent?.step !== true) return undefined;
  if (step.name === partStepName) return { name: job.task_id ?? '', job: step.job ?? null };
  if (step.name !== stepOfPart(job.task_id ?? '')) return undefined;
  if (job.workflow?.total_timeout) return undefined;
  return step.disabled || step.optional || job.workflow?.on_failure === 'FAILURE_ACTION_HOLD' ? undefined : step;
}

/** The task id of a step or part as a job of its own: in another group, or when it is retried alone. */
export function taskOfStep(runId: string, name: string): string {
  return `${runId}/${name}`;
}

/** The id of the run in a task id of that form. */
export function runNamedIn(taskId: string): string | undefined {
  return /^([\da-f-]{36})\//.exec(taskId)?.[1];
}

/** Start of the error of a step whose job in another group was deleted before its workflow read its end. */
export const unknownEnd = 'its end is unknown';
