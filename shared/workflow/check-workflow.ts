import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { isEmptyValue } from '../grpc/empty-value.ts';
import { invalidField } from '../errors/lts-error.ts';
import { refuse } from '../job/field-checks.ts';
import { orderSteps } from './order-steps.ts';
import { signalsOf } from './item-signals.ts';

const maxEdges = 10_000;
const maxWorkflowBytes = 1024 * 1024;

/** Fields that belong to the steps, because the workflow itself runs no code of the user. */
const stepOnlyFields = ['max_retry_times', 'retry_policy', 'max_lost', 'placement', 'sharding'] as const;

/** Refuses a workflow that could never end, and members that contradict each other. */
export function checkWorkflow(job: Job | Job__Output): void {
  const { workflow } = job;
  if (!workflow) return;
  for (const name of stepOnlyFields) if (!isEmptyValue(job[name])) refuse(name, job[name], 'give it to the steps');
  if (job.on_worker_loss === 'ON_WORKER_LOSS_FAIL') refuse('on_worker_loss', 'FAIL', 'give it to the steps');
  const steps: readonly Step[] = workflow.steps ?? [];
  if (steps.length === 0) refuse('workflow.steps', steps, 'give the steps');
  const names = new Set<string>();
  let edges = 0;
  for (const step of steps) {
    const name = step.name ?? '';
    if (name === '') refuse('workflow.steps', step, 'each step needs a name');
    if (names.has(name)) refuse('workflow.steps', name, 'two steps have that name; give each its own');
    if (!step.job) refuseJob(name);
    names.add(name);
    edges += step.after?.length ?? 0;
  }
  if (edges > maxEdges) refuse('workflow.steps', `${edges} entries in after`, 'at most 10,000 in all');
  for (const step of steps) {
    checkEdges(step, names);
    checkUndoneSteps(step, names);
    checkForEach(step, steps.length === 1 && !isEmptyValue(job.payload));
  }
  checkFailureSteps(steps);
  const { circle } = orderSteps(steps);
  if (circle !== undefined)
    throw invalidField('workflow.steps', `workflow.steps: these steps wait for each other: ${circle.join(' → ')}`);
  const bytes = sizeOf(steps);
  if (bytes > maxWorkflowBytes)
    refuse('workflow.steps', `${bytes} bytes long`, 'at most 1 MiB in all; store large payloads elsewhere');
}

function refuseJob(name: string): never {
  throw invalidField(
    'workflow.steps',
    `workflow.steps: step ${name} does nothing; give its job, such as job: { type: load }`,
  );
}

function checkEdges(
  { name = '', after = [], input = '', any, for_each: each }: Step,
  names: ReadonlySet<string>,
): void {
  const before = new Set<string>();
  for (const { step = '' } of after) {
    if (!names.has(step)) refuse(`after of step ${name}`, step, `there is no such step; there are ${some(names)}`);
    if (before.has(step)) refuse(`after of step ${name}`, step, 'name each step once');
    before.add(step);
  }
  for (const [field, source] of Object.entries({ input, 'for_each.step': each?.step ?? '' })) {
    if (source === '') continue;
    if (!before.has(source)) refuse(`${field} of step ${name}`, source, 'name one of the steps in after');
    if (any && before.size > 1)
      refuse(`${field} of step ${name}`, source, 'with any, that step may not have ended yet');
  }
}

function checkUndoneSteps({ name = '', undoes, undone_steps: undone = [] }: Step, names: ReadonlySet<string>): void {
  for (const step of undone) {
    if (undoes === false)
      refuse(`undone_steps of step ${name}`, step, 'the step has undoes: false; give only one of them');
    if (step === name) refuse(`undoes of step ${name}`, step, 'name the steps whose work it takes back, not itself');
    if (!names.has(step)) refuse(`undoes of step ${name}`, step, `there is no such step; there are ${some(names)}`);
  }
}

/** @param mayBeItemRun whether the workflow has only this step, and a payload */
function checkForEach({ name = '', job, input, for_each: each }: Step, mayBeItemRun: boolean): void {
  if (!each) return;
  const isItemRun = mayBeItemRun && each.count !== undefined;
  if (!each.step && !isItemRun) refuse(`for_each.step of step ${name}`, each.step, 'name one of the steps in after');
  if (each.step && each.count !== undefined)
    refuse(`for_each.count of step ${name}`, each.count, 'only the scheduler sets it');
  if (each.signal_suffix && signalsOf(job ?? {}).length === 0)
    refuse(`for_each.signal_suffix of step ${name}`, each.signal_suffix, 'its job has no wait for a signal');
  if (input || !isEmptyValue(job?.payload))
    refuse(`for_each of step ${name}`, each.step, 'each item is the payload; leave input and payload out');
}

/** Refuses edges from and to steps for any failure, and a workflow that has no other steps. */
function checkFailureSteps(steps: readonly Step[]): void {
  const names = new Set(steps.flatMap(({ name = '', on_any_failure: isSet }) => (isSet ? [name] : [])));
  if (names.size === steps.length) refuse('workflow.steps', some(names), 'give a step without on_any_failure');
  for (const { name = '', after = [] } of steps)
    for (const { step = '' } of after) {
      if (names.has(name))
        refuse(`after of step ${name}`, step, 'with on_any_failure it follows all steps; leave it out');
      if (names.has(step))
        refuse(
          `after of step ${name}`,
          step,
          'no step can follow one with on_any_failure; make that a nested workflow',
        );
    }
}

function some(names: ReadonlySet<string>): string {
  const shown = [...names].slice(0, 10).join(', ');
  return names.size > 10 ? `${shown} and ${names.size - 10} more` : shown;
}

/** Estimated size of a message: its texts and bytes. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string') return value.length;
  if (value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  return Object.values(value).reduce((sum: number, member) => sum + sizeOf(member), 0);
}
