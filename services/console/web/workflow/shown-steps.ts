import type { Edge } from '../../../../shared/grpc/generated/lts/v1/Edge.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { readSteps } from '../../../../shared/workflow/changed-steps.ts';
import { orderSteps } from '../../../../shared/workflow/order-steps.ts';
import { type BegunStep, planSteps } from '../../../../shared/workflow/plan-steps.ts';
import { repairableStates, stateOf, type StateName } from '../state/run-states.ts';
import { num, type Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';

/** State of a step: that of its run. A step without a run is waiting, skipped, or assumed to have succeeded. */
export type StepState = StateName | 'SKIPPED' | 'ASSUMED';

/** A step as the page shows it. */
export interface ShownStep {
  name: string;
  step: Step;
  /** State of the step. Undefined in a definition, which has no run. */
  state?: StepState;
  /** The run of its job, once that has begun. */
  run?: Run;
  /** The error of a step that has failed without a job, or the rejection that a user has passed over. */
  error?: string;
}

/** Returns the steps of a definition in topological order, unless they form a cycle. */
export function definedSteps({ steps = [] }: Workflow): ShownStep[] {
  return (orderSteps(steps).steps ?? steps).map((step) => ({ name: step.name ?? '', step }));
}

/** Step states, derived from the parts of a run. */
export interface KnownSteps {
  /** The newest run of each step that has begun, by name. */
  runs: ReadonlyMap<string, Run>;
  begun: ReadonlyMap<string, BegunStep>;
  /** Users' decisions about steps. */
  rerun: Rerun;
  isHeld: boolean;
}

/** Derives step states from the parts of a run. `before` holds the decisions made at its start. */
export function knownSteps(parts: readonly Run[], before: NonNullable<Run['job']>['rerun']): KnownSteps {
  const stored = readSteps(
    parts.map((run) => ({
      run,
      state: run.state ?? 'INSTANCE_STATE_UNSPECIFIED',
      message: run.message ?? '',
      end_cause: run.end_cause,
      ended_at: num(run.ended_at),
      job: { task_id: run.job?.task_id ?? '' },
    })),
    before as Rerun | undefined,
  );
  const { begun, isHeld, overruled } = stored;
  const rerun = { ...stored.rerun, overruled };
  return { runs: new Map([...stored.parts].map(([name, { run }]) => [name, run])), begun, rerun, isHeld };
}

/** Returns the steps of a run with their states, and those whose failure or cancel fails the run. */
export function runningSteps(
  workflow: Workflow,
  { runs, begun, rerun }: KnownSteps,
  isLive: boolean,
): { steps: ShownStep[]; failed: ShownStep[] } {
  const { states, ends, failures } = planSteps(workflow, begun, rerun);
  const rejections = new Map(Object.entries(rerun.overruled ?? {}));
  const steps = definedSteps(workflow).map((shown): ShownStep => {
    const run = runs.get(shown.name);
    if (run !== undefined) return { ...shown, run, state: stateOf(run) };
    const planned = states.get(shown.name);
    if (planned === 'FAILED') return { ...shown, state: planned, error: ends.get(shown.name)?.result ?? '' };
    const error = rejections.get(shown.name);
    if (planned === 'ASSUMED' || planned === 'SKIPPED') return { ...shown, state: planned, ...(error && { error }) };
    return { ...shown, state: isLive ? 'WAITING' : 'SKIPPED' };
  });
  const names = new Set(failures);
  // Cancelled steps come last, since they may only result from a failure.
  const failed = steps
    .filter(({ name, state }) => names.has(name) && repairableStates.includes(state as StateName))
    .toSorted((a, b) => Number(a.state === 'CANCELLED') - Number(b.state === 'CANCELLED'));
  return { steps, failed };
}

/** Returns when the last attempt of a step began. A wait begins when it is added. 0 if it has not begun. */
export function startOf({ step, run }: ShownStep): number {
  return num(step.job?.wait ? run?.created_at : run?.last_assigned_at);
}

/** Describes the conditions of an edge, such as `rows > 3`. */
function conditionsOf({ conditions = [] }: Edge): string {
  const parts = conditions.flatMap(({ path = '', equals, above, below }) => {
    const what = path === '' ? t.workflow.result : path;
    return [
      ...(equals === undefined ? [] : [`${what} = ${equals}`]),
      ...(above === undefined ? [] : [`${what} > ${above}`]),
      ...(below === undefined ? [] : [`${what} < ${below}`]),
    ];
  });
  return t.and(parts);
}

/** Returns the label of an edge. Empty if it simply waits for success. */
export function edgeLabel(edge: Edge): string {
  const { when } = edge;
  const end = when === 'EDGE_WHEN_FAILURE' ? t.workflow.failure : when === 'EDGE_WHEN_ALWAYS' ? t.workflow.anyEnd : '';
  return [end, conditionsOf(edge)].filter(Boolean).join(', ');
}

/**
 * Describes the predecessors of a step. Empty if it begins at once. `nameOf` returns the current name of a renamed
 * step.
 */
export function waitsFor(
  { after = [], any, for_each: each, on_any_failure: onAnyFailure }: Step,
  nameOf = (name: string): string => name,
): string {
  if (after.length === 0) return onAnyFailure === true ? t.workflow.afterAnyFailure : '';
  const parts = after.slice(0, maxListedPredecessors).map((edge) => {
    const name = nameOf(edge.step ?? '');
    const words = [edgeLabel(edge), each?.step === edge.step ? t.workflow.forEach : ''].filter(Boolean).join(', ');
    return words === '' ? name : `${name} (${words})`;
  });
  if (after.length > maxListedPredecessors) parts.push(t.workflow.more(after.length - maxListedPredecessors));
  return any === true ? t.workflow.afterAny(parts) : t.workflow.after(parts);
}

/** Maximum predecessors that are named. Further ones are only counted. */
const maxListedPredecessors = 8;
