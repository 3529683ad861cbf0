import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { orderSteps } from '../../../../shared/workflow/order-steps.ts';
import { f } from '../texts/form-texts.ts';
import { draftOf } from './draft.ts';
import { listAt, valueAt, type Values, withValue } from './values.ts';

export const keyOf = (step: Values): string => step['_key'] as string;

/** Returns the current name of the step with this key. */
export function nameOf(steps: readonly Values[], key: unknown): string {
  return (steps.find((step) => keyOf(step) === key)?.['name'] as string | undefined) ?? '';
}

/** Converts the draft of a step for a drawing, in which its key is its name. */
export function drawnStep(step: Values): Step {
  const kind = valueAt(step, 'job._kind') as keyof typeof f.choices._kind;
  const type = kind === 'runner' ? valueAt(step, 'job.type') : f.choices._kind[kind];
  return { ...step, name: keyOf(step), job: { type } } as Step;
}

/** Adds a step: after the one with the index `before`, which it then follows, or else at the end. */
export function withNewStep(steps: readonly Values[], before?: number): Values[] {
  const taken = new Set(steps.flatMap((step) => [step['name'], keyOf(step)]));
  let number = steps.length + 1;
  while (taken.has(`step-${number}`)) number++;
  const name = `step-${number}`;
  const first = before === undefined ? undefined : steps[before];
  const added = { name, _key: name, job: draftOf({}), ...(first && { after: [{ step: keyOf(first) }] }) };
  return steps.toSpliced((before ?? steps.length) + 1, 0, added);
}

/** Removes the edge from `before` to this step, and the input or the items that came along it. */
export function withoutEdge(step: Values, before: string): Values {
  const after = listAt(step, 'after').filter((edge) => edge['step'] !== before);
  let changed = withValue(step, 'after', after.length === 0 ? undefined : after);
  if (step['input'] === before) changed = withValue(changed, 'input', undefined);
  return valueAt(step, 'for_each.step') === before ? withValue(changed, 'for_each', undefined) : changed;
}

/** Whether the cluster hides values of this step. It restores them by the name of the step. */
export function hasHiddenValues(step: Values): boolean {
  return JSON.stringify(step['job']).includes(`"${hiddenValue}"`);
}

/** Returns the keys of the steps in a cycle, from the first one back to it. */
export function cycleOf(steps: readonly Values[]): string[] {
  return orderSteps(steps.map(drawnStep)).circle ?? [];
}
