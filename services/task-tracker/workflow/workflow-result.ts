import { exceeds, maxResultBytes } from '../../../shared/text/result-size.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { capText, maxTextBytes } from '../../../shared/text/cap-text.ts';
import { truncatedKindOf, originalBytes, sizedMark } from '../../../shared/text/truncated.ts';
import { jsonAt } from '../../../shared/workflow/meets-condition.ts';
import type { StepPlan } from '../../../shared/workflow/plan-steps.ts';
import { firstOf, maxErrorCharacters } from '../report/first-of.ts';
import { Outcome } from '../run/outcome.ts';
import { formatDuration } from '../../../shared/time/duration.ts';
import { timeoutPart } from '../../../shared/workflow/changed-steps.ts';
import { undoingSteps } from '../../../shared/workflow/undoes.ts';
import { withFollowers } from '../../../shared/workflow/order-steps.ts';

/**
 * Returns the result of a workflow whose steps have ended: that of its last step, if there is only one. Otherwise the
 * number of steps, or the errors of those that failed it. It also fails if a step has undone work.
 */
export function resultOf(plan: StepPlan, { workflow }: Pick<Job__Output, 'workflow'>): Outcome {
  const { states, ends } = plan;
  const steps = workflow?.steps ?? [];
  if (ends.has(timeoutPart)) {
    const text = `the workflow took longer than its total_timeout of ${formatDuration(workflow?.total_timeout ?? 0)}`;
    return Outcome.failed(plan.failures.length > 0 ? `${text}\n${failureOf(plan, 'steps').message}` : text);
  }
  if (plan.failures.length > 0) return failureOf(plan, 'steps');
  const undoing = undoingSteps(steps, ends);
  if (undoing.size > 0) {
    const errors = errorsOf(plan, [...new Set([...undoing.values()].flat())]);
    return Outcome.failed([`its work was undone by ${[...undoing.keys()].join(', ')}`, ...errors].join('\n'));
  }
  const followed = new Set(steps.flatMap(({ after }) => after.map(({ step }) => step)));
  const last = steps.filter(
    ({ name, on_any_failure: onAnyFailure }) =>
      !onAnyFailure && !followed.has(name) && states.get(name) === 'SUCCEEDED',
  );
  if (last.length === 1) return Outcome.success(ends.get(last[0]?.name ?? '')?.result);
  const count = [...states.values()].filter((state) => state === 'SUCCEEDED').length;
  return Outcome.success(`${count} of ${steps.length} steps succeeded`);
}

/**
 * Returns the result of an item run: the JSON list of the results, in the order of the items. A result that is no JSON is
 * a string there, and an item that a user has skipped or marked as succeeded is null.
 */
export function resultOfItems(plan: StepPlan): Outcome {
  if (plan.failures.length > 0) return failureOf(plan, 'items');
  const results = Array.from(plan.states.keys(), (name) => plan.ends.get(name)?.result ?? 'null');
  const list = `[${results.map((each) => (jsonAt(each, '') === undefined ? JSON.stringify(each) : each.trim())).join()}]`;
  const cut = results.filter(truncatedKindOf);
  if (cut.length === 0 && !exceeds(list, maxResultBytes)) return Outcome.success(list);
  // All items have succeeded, so only a step that reads this list fails.
  const lostBytes = cut.reduce(
    (sum, each) => sum + Math.max((originalBytes(each) ?? 0) - Buffer.byteLength(each), 0),
    0,
  );
  const mark = sizedMark(Buffer.byteLength(list) + lostBytes);
  return Outcome.success(capText(list + mark, maxTextBytes, mark).text);
}

/** Whether steps have undone work of a workflow, and neither they nor the steps after them have failed. */
export function isUndone({ ends }: StepPlan, { workflow }: Pick<Job__Output, 'workflow'>): boolean {
  const steps = workflow?.steps ?? [];
  const names = [...withFollowers(steps, [...undoingSteps(steps, ends).keys()])];
  return names.length > 0 && names.every((name) => ends.get(name)?.end !== 'FAILED');
}

function failureOf(plan: StepPlan, noun: 'steps' | 'items'): Outcome {
  const { states, failures } = plan;
  return Outcome.failed(
    [`${failures.length} of ${states.size} ${noun} failed`, ...errorsOf(plan, failures)].join('\n'),
  );
}

function errorsOf({ ends }: StepPlan, failures: readonly string[]): string[] {
  const named = failures.map((name) => {
    const [first = '', ...further] = (ends.get(name)?.result ?? '').split('\n');
    // The first line of a failed workflow or sharded job has only counts, so add the second.
    const line = /^\d+ of \d+ (steps|shards|items) failed/.test(first) ? [first, further[0]].join('; ') : first;
    return `${name}: ${line.slice(0, maxErrorCharacters)}`;
  });
  return firstOf(named);
}
