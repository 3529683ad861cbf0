import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';
import { planWorkflowRerun } from '../rerun/plan-workflow.ts';
import { type BegunStep, planSteps } from './plan-steps.ts';

type Begun = ReadonlyMap<string, BegunStep>;

/** Predicts the steps that run when an ended run is retried, assuming that each succeeds. */
export function stepsOfRetry(workflow: Workflow, begun: Begun, asked: Rerun, before: Rerun): string[] {
  const again = planWorkflowRerun(workflow.steps ?? [], begun, asked);
  return stepsThatRun(
    workflow,
    new Map([...begun].filter(([name]) => again.get(name) === 'KEEP')),
    decisions(asked, before),
  );
}

/** Predicts the steps that still run in a live run, assuming that each succeeds, as do those that run now. */
export function remainingSteps(workflow: Workflow, begun: Begun, asked: Rerun, before: Rerun): string[] {
  const named = new Set(Object.values(asked).flat());
  const ended = [...begun].filter(([name, { end }]) => end !== undefined && !named.has(name));
  const going = [...begun].flatMap(([name, { end }]) => (end === undefined ? [name] : []));
  return stepsThatRun(workflow, new Map(ended), decisions(asked, before), going);
}

interface Decisions {
  succeeded: string[];
  skipped: string[];
}

/** Merges the user's new decisions with earlier ones about other steps. */
function decisions(asked: Rerun, before: Rerun): Decisions {
  const named = new Set(Object.values(asked).flat());
  const still = (names: readonly string[] = []): string[] => names.filter((name) => !named.has(name));
  return {
    succeeded: [...(asked.succeeded_steps ?? []), ...still(before.succeeded_steps)],
    skipped: [...(asked.skipped_steps ?? []), ...still(before.skipped_steps)],
  };
}

/** @param going the steps that run now */
function stepsThatRun(
  workflow: Workflow,
  kept: Begun,
  { succeeded, skipped }: Decisions,
  going: readonly string[] = [],
): string[] {
  const running: string[] = [];
  for (;;) {
    const decided = { succeeded_steps: [...succeeded, ...going, ...running], skipped_steps: skipped };
    // A step that is still to run is assumed to return what the next steps need.
    const coming = new Set<string | undefined>([...going, ...running]);
    const steps = (workflow.steps ?? []).map((step) => ({
      ...step,
      after: (step.after ?? []).map((edge) => (coming.has(edge.step) ? { ...edge, conditions: [] } : edge)),
      ...(coming.has(step.for_each?.step) && { for_each: null }),
      ...(coming.has(step.input) && { input: '' }),
    }));
    const { states } = planSteps({ ...workflow, steps }, kept, decided);
    const next = [...states].flatMap(([name, state]) => (state === 'READY' && !kept.has(name) ? [name] : []));
    if (next.length === 0) return running;
    running.push(...next);
  }
}
