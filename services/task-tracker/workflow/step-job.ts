import { isEmptyValue } from '../../../shared/grpc/empty-value.js';
import type { Job, Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { fieldsWhere } from '../../../shared/job/job-fields.js';
import type { BegunStep } from '../../../shared/workflow/plan-steps.js';
import { proxyOf } from '../../../shared/workflow/step-elsewhere.js';
import { inputsOf } from '../../../shared/workflow/step-inputs.js';

/** Maps whose entries a step inherits from its workflow. */
const mergedFields = fieldsWhere(({ inSteps }) => inSteps === 'merged');

/** The job that a step adds to the run of its workflow. */
export function jobOfStep(run: Job__Output, step: Step, begun: ReadonlyMap<string, BegunStep>): Job {
  const name = step.name ?? '';
  const job = withDataOf(run, step, begun.get(step.input ?? ''));
  // The first steps of an inner workflow follow the steps before that workflow.
  const inputs = step.after?.length ? inputsOf(step, begun) : run.inputs;
  const isElsewhere = (job.node_group || run.node_group) !== run.node_group;
  return { ...(isElsewhere ? proxyOf(name, job) : job), task_id: name, node_group: run.node_group, inputs };
}

/** Returns the job of a step with its workflow's parameters and its payload. */
export function withDataOf(run: Job__Output, step: Step, input: BegunStep | undefined): Job {
  const job = withoutDefaults(step.job ?? {});
  const needsRunner = !job.script && !job.web_call && !job.grpc_call;
  const own = job.payload?.length ? job.payload : undefined;
  const payload = input === undefined ? (own ?? (needsRunner ? run.payload : undefined)) : Buffer.from(input.result);
  return {
    ...job,
    ...Object.fromEntries(mergedFields.map((name) => [name, { ...(run[name] as object), ...(job[name] as object) }])),
    ...(payload === undefined ? {} : { payload }),
    ...(payload === run.payload && !job.content_type ? { content_type: run.content_type } : {}),
  };
}

/** Removes the unset fields from a decoded job. */
function withoutDefaults(job: Job): Job {
  return Object.fromEntries(Object.entries(job).filter(([name, value]) => name === 'priority' || !isEmptyValue(value)));
}
