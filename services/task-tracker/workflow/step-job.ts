import { isEmptyValue } from '../../../shared/grpc/empty-value.ts';
import type { Job, Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { zeroIsValue } from '../../../shared/job/given-fields.ts';
import { fieldsWhere } from '../../../shared/job/job-fields.ts';
import { capError } from '../../../shared/text/cap-text.ts';
import type { StepPlan } from '../../../shared/workflow/plan-steps.ts';
import { proxyOf } from '../../../shared/workflow/step-elsewhere.ts';
import { inputsOf, maxInputBytes } from '../../../shared/workflow/step-inputs.ts';
import { itemText, listAt, stringItemType } from '../../../shared/workflow/step-items.ts';
import { withSignalSuffix } from '../../../shared/workflow/item-signals.ts';

/** Maps whose entries a step inherits from its workflow. */
const mergedFields = fieldsWhere(({ inSteps }) => inSteps === 'merged');

/** An item of an item run. */
export interface Item {
  /** Its JSON, as the list has it. */
  json: string;
  signalSuffix: string | undefined;
}

/**
 * The job that a step adds to the run of its workflow.
 *
 * @param item the item of a step of an item run
 */
export function jobOfStep(run: Job__Output, step: Step, plan: StepPlan, item: Item | undefined): Job {
  const name = step.name ?? '';
  const job = step.for_each
    ? itemRunOf(run, step, plan)
    : item
      ? jobOfItem(run, step, item)
      : withDataOf(run, step, step.input ? inputOf(step.input, plan) : undefined);
  const inputs = inputsOfStep(run, step, plan);
  const isElsewhere = (job.node_group || run.node_group) !== run.node_group;
  return { ...(isElsewhere ? proxyOf(name, job) : job), task_id: name, node_group: run.node_group, inputs };
}

function jobOfItem(run: Job__Output, step: Step, { json, signalSuffix }: Item): Job {
  const job = withDataOf(run, step, itemText(json));
  // A call would send the content type to its server.
  if (json.startsWith('"') && !job.web_call && !job.grpc_call) job.content_type ||= stringItemType;
  return signalSuffix === undefined ? job : withSignalSuffix(job, signalSuffix);
}

function inputOf(name: string, { ends }: StepPlan): string | undefined {
  const known = ends.get(name);
  return known?.end === 'FAILED' ? capError(known.result) : known?.result;
}

function inputsOfStep(run: Job__Output, step: Step, plan: StepPlan): Record<string, string> {
  const { ends, failures } = plan;
  if (step.on_any_failure) {
    // However many steps have failed, this one must run.
    const maxBytes = Math.floor(maxInputBytes / failures.length);
    return Object.fromEntries(failures.map((name) => [name, capError(ends.get(name)?.result ?? '', maxBytes)]));
  }
  // The first steps of an inner workflow follow the steps before that workflow.
  if (!step.after?.length) return run.inputs;
  return inputsOf(step, ends);
}

/** The inner workflow that runs the items of a step. */
function itemRunOf(
  run: Job__Output,
  { name = '', job = null, optional, for_each: each }: Step,
  { ends }: StepPlan,
): Job {
  const items = listAt(ends.get(each?.step ?? '')?.result ?? '', each?.path) ?? [];
  const hasHandler = run.workflow?.steps.some(({ after }) =>
    after.some(({ step, when }) => step === name && when === 'EDGE_WHEN_FAILURE'),
  );
  const stops = run.workflow?.on_failure === 'FAILURE_ACTION_STOP' && !optional && !hasHandler;
  const step: Step = {
    name,
    job,
    for_each: {
      count: items.length,
      max_parallel: each?.max_parallel ?? 0,
      ...(each?.signal_suffix && { signal_suffix: each.signal_suffix }),
    },
  };
  const workflow: Workflow = { steps: [step], ...(stops && { on_failure: 'FAILURE_ACTION_STOP' }) };
  const payload = Buffer.from(`[${items.join()}]`);
  return withDataOf(run, { job: { type: 'lts.workflow', workflow, payload } }, undefined);
}

/** Returns the job of a step with its workflow's parameters and its payload. */
export function withDataOf(run: Job__Output, step: Step, input: string | undefined): Job {
  const job = withoutDefaults(step.job ?? {});
  const needsRunner = !job.script && !job.web_call && !job.grpc_call;
  const own = job.payload?.length ? job.payload : undefined;
  const payload = input === undefined ? (own ?? (needsRunner ? run.payload : undefined)) : Buffer.from(input);
  return {
    ...job,
    ...Object.fromEntries(mergedFields.map((name) => [name, { ...(run[name] as object), ...(job[name] as object) }])),
    ...(payload === undefined ? {} : { payload }),
    ...(input !== undefined && job.whole_payload && { whole_payload: false }),
    ...(payload === run.payload && !job.content_type ? { content_type: run.content_type } : {}),
  };
}

/** Removes the unset fields from a decoded job. */
function withoutDefaults(job: Job): Job {
  return Object.fromEntries(
    Object.entries(job).filter(([name, value]) => zeroIsValue.has(name) || !isEmptyValue(value)),
  );
}
