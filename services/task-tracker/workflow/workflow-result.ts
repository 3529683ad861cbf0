import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { StepPlan } from '../../../shared/workflow/plan-steps.js';
import { firstOf, maxErrorCharacters } from '../report/first-of.js';
import { Outcome } from '../run/outcome.js';

/**
 * Returns the result of a workflow whose steps have ended: that of its last step, if there is only one. Otherwise the
 * number of steps, or the errors of those that failed it.
 */
export function resultOf({ states, ends, failures }: StepPlan, { workflow }: Pick<Job__Output, 'workflow'>): Outcome {
  const steps = workflow?.steps ?? [];
  if (failures.length > 0) {
    const named = failures.map((name) => {
      const [first = '', ...further] = (ends.get(name)?.result ?? '').split('\n');
      // The first line of a failed workflow or sharded job has only counts, so add the second.
      const line = /^\d+ of \d+ (steps|shards) failed/.test(first) ? [first, further[0]].join('; ') : first;
      return `${name}: ${line.slice(0, maxErrorCharacters)}`;
    });
    return Outcome.failed([`${failures.length} of ${steps.length} steps failed`, ...firstOf(named)].join('\n'));
  }
  const followed = new Set(steps.flatMap(({ after }) => after.map(({ step }) => step)));
  const last = steps.filter(({ name }) => !followed.has(name) && states.get(name) === 'SUCCEEDED');
  if (last.length === 1) return Outcome.success(ends.get(last[0]?.name ?? '')?.result);
  const count = [...states.values()].filter((state) => state === 'SUCCEEDED').length;
  return Outcome.success(`${count} of ${steps.length} steps succeeded`);
}
