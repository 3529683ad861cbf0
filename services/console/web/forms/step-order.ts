/** Changes of what steps wait for, and the words for them. */
import { changeTexts } from '../texts/change-texts.ts';
import { waitsFor } from '../workflow/shown-steps.ts';
import { drawnStep, keyOf, nameOf, withoutEdge } from './step-drafts.ts';
import { isSame, listAt, valueAt, type Values, withValue } from './values.ts';

const always = 'EDGE_WHEN_ALWAYS';
const edgesOf = (step: Values | undefined): readonly Values[] => listAt(step, 'after');
const edgeTo = (step: Values, key: unknown): Values | undefined => edgesOf(step).find((edge) => edge['step'] === key);

/** Gives a step the dependencies of a removed one. `isExact` is false if they cannot say what it has waited for. */
function inherit(step: Values, removed: Values): { step: Values; isExact: boolean } {
  const key = keyOf(removed);
  const edge = edgeTo(step, key);
  if (edge === undefined) return { step, isExact: true };
  const rest = withoutEdge(step, key);
  const inherited: Values[] = edgesOf(removed).map((each) =>
    edge['when'] === always ? { step: each['step'], when: always } : each,
  );
  const isOnly = edgesOf(rest).length === 0;
  // Of two edges to one step, the inherited one counts only if the own one takes any end.
  const own = edgesOf(rest).map((each) =>
    isSame(each, { step: each['step'], when: always }) && !step['any']
      ? (edgeTo({ after: inherited }, each['step']) ?? each)
      : each,
  );
  const after = [...own, ...inherited.filter((each) => edgeTo(rest, each['step']) === undefined)];
  const usesOutcome =
    edge['when'] === 'EDGE_WHEN_FAILURE' ||
    edge['conditions'] !== undefined ||
    [step['input'], valueAt(step, 'for_each.step')].includes(key);
  // A join goes on without a step that does not run, but not without a condition that fails.
  const isConditional = inherited.some((each) => each['conditions'] || each['when'] === 'EDGE_WHEN_FAILURE');
  const joinsAlike = isOnly || (!isConditional && (inherited.length < 2 || step['any'] === removed['any']));
  return {
    step: withValue(withValue(rest, 'after', after[0] && after), 'any', (isOnly ? removed : step)['any']),
    isExact: !usesOutcome && joinsAlike && inherited.every((each) => after.some((kept) => isSame(kept, each))),
  };
}

/** Removes a step. Those that followed it wait for what it has waited for. */
export function withoutStep(steps: readonly Values[], key: string): Values[] {
  const removed = steps.find((step) => keyOf(step) === key) ?? {};
  return steps.filter((step) => step !== removed).map((step) => inherit(step, removed).step);
}

/** Warns of the steps that lose a condition or an input with a removed step. */
export function lostConditions(steps: readonly Values[], removed: Values): string[] {
  return steps
    .filter((step) => !inherit(step, removed).isExact)
    .map((step) => changeTexts.losesCondition(nameOf(steps, keyOf(step)), nameOf(steps, keyOf(removed))));
}

/** Says when the steps begin whose dependencies have changed, at any depth. */
export function changedWaits(before: readonly Values[], after: readonly Values[]): string[] {
  const known = new Map(before.map((step) => [keyOf(step), step]));
  return after.flatMap((step) => {
    const old = known.get(keyOf(step));
    if (old === undefined) return [];
    const inner = changedWaits(listAt(old, 'job.workflow.steps'), listAt(step, 'job.workflow.steps'));
    if (['after', 'any', 'on_any_failure'].every((field) => isSame(old[field], step[field]))) return inner;
    const waits = waitsFor(drawnStep(step), (key) => nameOf(after, key));
    return [changeTexts.willBegin(nameOf(after, keyOf(step)), waits), ...inner];
  });
}
