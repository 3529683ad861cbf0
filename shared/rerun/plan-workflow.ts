import type { Edge } from '../grpc/generated/lts/v1/Edge.ts';
import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { orderSteps, withFollowers } from '../workflow/order-steps.ts';
import { type BegunStep, meetsEdge } from '../workflow/plan-steps.ts';
import { undoingSteps } from '../workflow/undoes.ts';

/**
 * The treatment of a step in a run that repeats another:
 * - KEEP: it does not run, and ends as it did, which may be with a failure
 * - RESUME: it runs with its checkpoint and its succeeded parts
 * - WHOLE: it runs from the beginning
 */
export type StepRerun = 'KEEP' | 'RESUME' | 'WHOLE';

type Ends = ReadonlyMap<string, BegunStep>;

/**
 * Decides which work of earlier runs a run keeps. The worker acts on it, the tracker checks it, and the console shows it.
 * A step runs if it failed or a user has named it, and so do those after a step that runs. But a failure stays if the
 * workflow has gone on from it without undoing work, unless it is in `resumed_steps`.
 * Steps that have never begun, and follow none that runs, are left out.
 *
 * @param begun the steps that have begun in the new run
 */
export function planWorkflowRerun(
  steps: readonly Step[],
  earlier: Ends,
  rerun: Rerun | null | undefined,
  begun: Iterable<string> = [],
): ReadonlyMap<string, StepRerun> {
  const plan = new Map<string, StepRerun>();
  if (earlier.size === 0) return plan;
  const ordered = orderSteps(steps).steps ?? [];
  const byName = new Map(steps.map((step) => [step.name, step]));
  const wasMet = (edge: Edge): boolean => {
    const end = earlier.get(edge.step ?? '');
    return end !== undefined && meetsEdge(edge, byName.get(edge.step) ?? {}, end);
  };
  const runs = ({ step = '' }: Edge): boolean => (plan.get(step) ?? 'KEEP') !== 'KEEP';
  const asked = withFollowers(steps, rerun?.from_steps ?? []);
  const decided = new Set([...(rerun?.succeeded_steps ?? []), ...(rerun?.skipped_steps ?? [])]);
  const passed = passedEdges(ordered, earlier);
  const followed = new Set(passed.map(({ step }) => step));
  for (const name of rerun?.resumed_steps ?? []) followed.delete(name);
  const handled = new Set(
    passed.filter((edge) => edge.when === 'EDGE_WHEN_FAILURE' && wasMet(edge)).map(({ step }) => step),
  );
  for (const name of [...undoingSteps(steps, earlier).values()].flat())
    for (const tolerated of [followed, handled]) tolerated.delete(name);
  const isNew = new Set([...begun].filter((name) => !earlier.has(name)));
  for (const { name = '', after = [], any, optional, on_any_failure: onAnyFailure } of ordered) {
    const end = earlier.get(name)?.end;
    const isStillMet = any === true && after.some((edge) => !runs(edge) && wasMet(edge));
    const isTolerated = optional ? followed.has(name) : handled.has(name) && !decided.has(name);
    // A step for any failure belongs to the failure of its own run.
    if (asked.has(name) || isNew.has(name) || onAnyFailure || (after.some(runs) && !isStillMet))
      plan.set(name, 'WHOLE');
    else if (earlier.has(name)) plan.set(name, end === 'SUCCEEDED' || isTolerated ? 'KEEP' : 'RESUME');
  }
  return plan;
}

/** The edges on the way to a step that has begun. That of a handler counts only if the handler itself has begun. */
function passedEdges(ordered: readonly Step[], earlier: Ends): Edge[] {
  const edges: Edge[] = [];
  const reached = new Set<string | undefined>(earlier.keys());
  for (const { name = '', after = [] } of ordered.toReversed())
    for (const edge of reached.has(name) ? after : []) {
      reached.add(edge.step);
      if (earlier.has(name) || edge.when !== 'EDGE_WHEN_FAILURE') edges.push(edge);
    }
  return edges;
}
