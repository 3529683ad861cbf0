import type { Edge } from '../../../../shared/grpc/generated/lts/v1/Edge.js';
import type { EdgeWhen } from '../../../../shared/grpc/generated/lts/v1/EdgeWhen.js';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.js';
import { hiddenValue } from '../../../../shared/job/hidden-value.js';
import { orderSteps } from '../../../../shared/workflow/order-steps.js';
import { formTexts } from '../texts/form-texts.js';

/**
 * A step being edited. `step` keeps its original name, which other steps refer to. So it can be renamed letter by
 * letter, and fields that the form does not show stay unchanged.
 */
export interface StepDraft {
  name: string;
  step: Step;
}

export function stepDrafts(steps: readonly Step[]): StepDraft[] {
  return steps.map((step) => ({ name: step.name ?? '', step }));
}

/** Returns the steps with their new names applied. */
export function namedSteps(drafts: readonly StepDraft[]): Step[] {
  const names = new Map(drafts.map(({ name, step }) => [step.name, name.trim()]));
  const nameOf = (first = ''): string => names.get(first) ?? first;
  return drafts.map(({ name, step: { after, input, ...step } }) => ({
    ...step,
    name: name.trim(),
    ...(after === undefined ? {} : { after: after.map((edge) => ({ ...edge, step: nameOf(edge.step) })) }),
    ...(input ? { input: nameOf(input) } : {}),
    ...(step.for_each ? { for_each: { ...step.for_each, step: nameOf(step.for_each.step) } } : {}),
  }));
}

/** Adds a step, after another one if that is named, and returns the name by which others refer to it. */
export function withNewStep(drafts: readonly StepDraft[], before?: string): { steps: StepDraft[]; added: string } {
  const taken = new Set(drafts.flatMap(({ name, step }) => [name, step.name]));
  let number = drafts.length + 1;
  while (taken.has(`step-${number}`)) number++;
  const added = `step-${number}`;
  const step: Step = { name: added, job: {}, ...(before === undefined ? {} : { after: [{ step: before }] }) };
  const at = drafts.findIndex((draft) => draft.step.name === before);
  return { steps: drafts.toSpliced(at < 0 ? drafts.length : at + 1, 0, { name: added, step }), added };
}

/** Removes a step, and the edges that lead to it. */
export function withoutStep(drafts: readonly StepDraft[], removed: string): StepDraft[] {
  return drafts
    .filter(({ step }) => step.name !== removed)
    .map((draft) => ({ ...draft, step: withoutEdge(draft.step, removed) }));
}

/** Removes the edge from `before` to this step. */
export function withoutEdge({ input, for_each: each, ...step }: Step, before: string): Step {
  const after = step.after?.filter((edge) => edge.step !== before);
  return {
    ...step,
    ...(after === undefined ? {} : { after }),
    // Drop the input and the items too, because that result no longer exists when the step begins.
    ...(input === undefined || input === before ? {} : { input }),
    ...(!each || each.step === before ? {} : { for_each: each }),
  };
}

/** Changes the outcome that the step awaits from `before`. Conditions stay. */
export function withWhen(step: Step, before: string, when: EdgeWhen | ''): Step {
  const changed = (known: Edge): Edge => {
    const { when: _, ...edge } = known;
    return when === '' ? edge : { ...edge, when };
  };
  return { ...step, after: (step.after ?? []).map((edge) => (edge.step === before ? changed(edge) : edge)) };
}

/** Changes fields of the step's job. Empty ones are removed. */
export function withJob(step: Step, change: Job): Step {
  const job = Object.entries({ ...step.job, ...change }).filter(([name, value]) => !(name in change) || value !== '');
  return { ...step, job: Object.fromEntries(job) };
}

/** Whether the cluster hides values of this step. It restores them by the name of the step. */
export function hasHiddenValues({ job }: Step): boolean {
  return JSON.stringify(job ?? {}).includes(`:"${hiddenValue}"`);
}

/** Returns the names of the steps in a cycle, from the first one back to it. */
export function cycleOf(drafts: readonly StepDraft[]): string[] {
  return orderSteps(drafts.map(({ step }) => step)).circle ?? [];
}

/** Returns why these steps cannot be submitted, if there is a reason. */
export function problemOf(drafts: readonly StepDraft[]): string | undefined {
  if (drafts.length === 0) return formTexts().workflow.noSteps;
  const names = new Set<string>();
  for (const { name } of drafts) {
    const given = name.trim();
    if (given === '') return formTexts().workflow.noName;
    if (names.has(given)) return formTexts().workflow.sameName(given);
    names.add(given);
  }
  const nameOf = new Map(drafts.map(({ name, step }) => [step.name, name]));
  const circle = cycleOf(drafts).map((first) => nameOf.get(first) ?? first);
  return circle.length === 0 ? undefined : formTexts().workflow.circle(circle.join(' → '));
}
