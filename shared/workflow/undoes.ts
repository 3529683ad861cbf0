/** The field `undoes`, by which a step or a failure handler declares that it takes back earlier work. */
import type { Edge } from '../grpc/generated/lts/v1/Edge.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { orderSteps, withFollowers } from './order-steps.ts';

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

/**
 * Returns the begun steps that have undone work, each with the failed steps that have led to it. A step that would also
 * begin without any failure or condition is none: it cleans up in every run, or undoing is the purpose of its workflow.
 */
export function undoingSteps(
  steps: readonly Step[],
  begun: ReadonlyMap<string, { end: string | undefined }>,
): Map<string, string[]> {
  const undoing = new Map<string, string[]>();
  if (!steps.some(declaredUndoes)) return undoing;
  const failed = [...begun.keys()].filter((name) => begun.get(name)?.end === 'FAILED');
  /** The begun steps behind a failure or a condition, with the nearest failures. */
  const branches = new Map<string, string[]>();
  const ownCauses = ({ step = '', when, conditions = [] }: Edge): string[] | undefined => {
    const end = begun.get(step)?.end;
    if (end === 'FAILED' && (when === 'EDGE_WHEN_FAILURE' || when === 'EDGE_WHEN_ALWAYS')) return [step];
    if (end !== undefined) return conditions.length > 0 ? [] : undefined;
    const cutBy = when === 'EDGE_WHEN_ALWAYS' ? failed.filter((name) => withFollowers(steps, [name]).has(step)) : [];
    return cutBy.length > 0 ? cutBy : undefined;
  };
  const inheritedCauses = ({ step = '', when }: Edge): string[] | undefined =>
    when === 'EDGE_WHEN_ALWAYS' ? undefined : branches.get(step);
  for (const step of orderSteps(steps).steps ?? []) {
    const { name = '', after = [] } = step;
    if (!begun.has(name)) continue;
    const causes = after.map((edge) => ownCauses(edge) ?? inheritedCauses(edge)).filter((each) => each !== undefined);
    if (causes.length === 0 && !(step.on_any_failure && failed.length > 0)) continue;
    branches.set(name, [...new Set(causes.flat())]);
    if (declaredUndoes(step)) undoing.set(name, branches.get(name) ?? []);
  }
  return undoing;
}
