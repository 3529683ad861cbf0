import type { Edge } from '../../../../shared/grpc/generated/lts/v1/Edge.js';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.js';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.js';
import { readSteps } from '../../../../shared/workflow/changed-steps.js';
import { orderSteps } from '../../../../shared/workflow/order-steps.js';
import { type BegunStep, planSteps } from '../../../../shared/workflow/plan-steps.js';
import { badStates, stateOf, type StateName } from '../components/state.js';
import { num, type Run } from '../state/calls.js';
import { t } from '../texts/texts.js';

/** State of a step: that of its run. Without one it waits, does not run, or counts as succeeded. */
export type StepState = StateName | 'SKIPPED' | 'ASSUMED';

/** A step as people see it. */
export interface SeenStep {
  name: string;
  step: Step;
  /** Undefined where nothing runs: in a definition. */
  state?: StepState;
  /** The run of its job, once that has begun. */
  run?: Run;
  /** The error of a step that has failed without a job. */
  error?: string;
}

/** The steps of a definition. Each comes after those that it follows, unless some follow each other in a circle. */
export function definedSteps({ steps = [] }: Workflow): SeenStep[] {
  return (orderSteps(steps).steps ?? steps).map((step) => ({ name: step.name ?? '', step }));
}

/** What the parts of a run say about its steps. */
export interface KnownSteps {
  /** The newest run of each step that has begun, by name. */
  runs: ReadonlyMap<string, Run>;
  begun: ReadonlyMap<string, BegunStep>;
  /** What people have decided about steps. */
  rerun: Rerun;
  isHeld: boolean;
}

/** Reads the parts of a run. `before` is what was decided when it began. */
export function knownSteps(parts: readonly Run[], before: Rerun | undefined): KnownSteps {
  const stored = readSteps(
    parts.map((run) => ({
      run,
      state: run.state ?? 'INSTANCE_STATE_UNSPECIFIED',
      message: run.message ?? '',
      ended_at: num(run.ended_at),
      job: { task_id: run.job?.task_id ?? '' },
    })),
    before,
  );
  const { begun, rerun, isHeld } = stored;
  return { runs: new Map([...stored.parts].map(([name, { run }]) => [name, run])), begun, rerun, isHeld };
}

/** The steps of a run with their states, and those whose failure fails it. */
export function runningSteps(
  workflow: Workflow,
  { runs, begun, rerun }: KnownSteps,
  isLive: boolean,
): { steps: SeenStep[]; failed: SeenStep[] } {
  const { states, ends, failures } = planSteps(workflow, begun, rerun);
  const steps = definedSteps(workflow).map((seen): SeenStep => {
    const run = runs.get(seen.name);
    if (run !== undefined) return { ...seen, run, state: stateOf(run) };
    const planned = states.get(seen.name);
    if (planned === 'FAILED') return { ...seen, state: planned, error: ends.get(seen.name)?.result ?? '' };
    if (planned === 'ASSUMED' || planned === 'SKIPPED') return { ...seen, state: planned };
    return { ...seen, state: isLive ? 'WAITING' : 'SKIPPED' };
  });
  const names = new Set(failures);
  // What was only cancelled follows from the failure of others, or from a person.
  const failed = steps.filter(({ name, state }) => names.has(name) && badStates.includes(state as StateName));
  return { steps, failed };
}

/** The conditions of an edge in words, such as `rows > 3`. */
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

/** What an edge waits for, if that is not simply a success. */
export function edgeWords(edge: Edge): string {
  const { when } = edge;
  const end = when === 'EDGE_WHEN_FAILURE' ? t.workflow.failure : when === 'EDGE_WHEN_ALWAYS' ? t.workflow.anyEnd : '';
  return [end, conditionsOf(edge)].filter(Boolean).join(', ');
}

/** What a step waits for, in words. Empty if it begins at once. `nameOf` tells new names of steps. */
export function waitsFor({ after = [], any }: Step, nameOf = (name: string): string => name): string {
  if (after.length === 0) return '';
  const parts = after.slice(0, mostNamed).map((edge) => {
    const [name, words] = [nameOf(edge.step ?? ''), edgeWords(edge)];
    return words === '' ? name : `${name} (${words})`;
  });
  if (after.length > mostNamed) parts.push(t.workflow.more(after.length - mostNamed));
  return any === true ? t.workflow.afterAny(parts) : t.workflow.after(parts);
}

/** Further steps before one are only counted. */
const mostNamed = 8;
