/** The field `undoes`, by which a step or a failure handler declares that it takes back earlier work. */
import type { Step } from '../grpc/generated/lts/v1/Step.js';
import { withFollowers } from './order-steps.js';

/** Whether a step can begin after the failure of one of the matching steps. */
export function followsFailure(
  { after = [], on_any_failure: isForAny }: Step,
  matches: (name: string) => boolean,
): boolean {
  const edges = after.filter(({ when }) => when === 'EDGE_WHEN_FAILURE' || when === 'EDGE_WHEN_ALWAYS');
  return isForAny === true || edges.some(({ step = '' }) => matches(step));
}

/** Returns what a step declares. A nested workflow undoes work if a step does that needs no failure inside it. */
export function declaredUndoes({ undoes, undone_steps: undone = [], job }: Step): boolean | undefined {
  if (undone.length > 0) return true;
  if (typeof undoes === 'boolean') return undoes;
  const steps = job?.workflow?.steps ?? [];
  const handlers = steps.filter((step) => followsFailure(step, () => true)).map(({ name = '' }) => name);
  const afterFailure = withFollowers(steps, handlers);
  return steps.some((step) => !afterFailure.has(step.name ?? '') && declaredUndoes(step)) || undefined;
}
