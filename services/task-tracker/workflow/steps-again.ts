import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { withFollowers } from '../../../shared/workflow/order-steps.js';
import type { BegunStep } from '../../../shared/workflow/plan-steps.js';

/** A step in the run that this one repeats. */
export interface EarlierStep extends BegunStep {
  id: string;
}

/** What a step takes over from an earlier run: nothing, its result, or the results of its own parts. */
type TakenOver = { result: boolean; parts: string };

const nothing: TakenOver = { result: false, parts: '' };

/**
 * Decides what each step takes over. A step runs again if it failed or a person has named it, and so do all that come after
 * a step that runs. Of a step that failed by itself, only what failed in it runs again.
 *
 * @param begun the steps that have begun in this run
 */
export function takenOver(
  steps: readonly Step[],
  earlier: ReadonlyMap<string, EarlierStep>,
  fromSteps: readonly string[],
  begun: Iterable<string>,
): (name: string) => TakenOver {
  if (earlier.size === 0) return () => nothing;
  const failed = [...earlier].filter(([, { end }]) => end !== 'SUCCEEDED').map(([name]) => name);
  const again = withFollowers(steps, [...fromSteps, ...failed, ...[...begun].filter((name) => !earlier.has(name))]);
  const followers = steps.filter(({ after = [] }) => after.some(({ step = '' }) => again.has(step)));
  const whole = new Set([...fromSteps, ...followers.map(({ name }) => name)]);
  return (name) => {
    const before = earlier.get(name);
    if (before === undefined || whole.has(name)) return nothing;
    return { result: before.end === 'SUCCEEDED', parts: before.id };
  };
}
