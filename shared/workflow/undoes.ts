/** The field `undoes`, by which a step or a failure handler declares that it takes back earlier work. */
import { LtsError } from '../errors/lts-error.js';
import type { Step } from '../grpc/generated/lts/v1/Step.js';
import { withFollowers } from './order-steps.js';

/** First release whose JobTrackers know the field. */
export const undoesSince = '0.24.0';

/** Throws OLDER_TRACKER unless the servers have confirmed that they keep the field of a failure handler. */
export function requireUndoes(isConfirmed: boolean | undefined): void {
  if (isConfirmed) return;
  throw new LtsError(
    'OLDER_TRACKER',
    `a failure handler with undoes needs all JobTrackers and gateways on version ${undoesSince} or newer; update them`,
  );
}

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
