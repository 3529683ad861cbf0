import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { readSteps } from '../../../shared/workflow/changed-steps.js';
import { withFollowers } from '../../../shared/workflow/order-steps.js';

/** By name: the parts of steps in earlier runs. */
export type EarlierSteps = ReadonlyMap<string, Instance__Output>;

/** The things that a step takes over from earlier runs. Both are empty if it takes nothing. */
interface TakenOver {
  /** The run of the workflow from which it takes its result. */
  repeats: string;
  /** Its own earlier run, whose succeeded parts do not run again. */
  repeatsParts: string;
}

const nothing: TakenOver = { repeats: '', repeatsParts: '' };

/**
 * The steps of an ended run. It may have ended before it took over all that it was to take over from the runs before it:
 * these steps count as its own.
 */
export function withSteps(
  steps: readonly Step[],
  before: EarlierSteps,
  { parts, rerun }: { parts: Instance__Output[]; rerun: Rerun | null | undefined },
): EarlierSteps {
  const { parts: own, rerun: decided } = readSteps(parts, rerun);
  const kept = takenOver(steps, before, rerun?.from_steps ?? [], own.keys());
  const isDecided = new Set(Object.values(decided).flat());
  const left = [...before].filter(([name]) => {
    const { repeats, repeatsParts } = kept(name);
    const state = own.get(name)?.state;
    return state === undefined
      ? repeatsParts !== '' && !isDecided.has(name)
      : repeats !== '' && state === 'INSTANCE_STATE_CANCELLED';
  });
  return new Map([...own, ...left]);
}

function hasSucceeded({ state }: Instance__Output): boolean {
  return state === 'INSTANCE_STATE_SUCCEEDED';
}

/**
 * Decides what each step takes over. A step runs again if it failed or a person has named it, and so do all that come after
 * a step that runs. Of a step that failed by itself, only what failed in it runs again.
 *
 * @param begun the steps that have begun in this run
 */
export function takenOver(
  steps: readonly Step[],
  earlier: EarlierSteps,
  fromSteps: readonly string[],
  begun: Iterable<string>,
): (name: string) => TakenOver {
  if (earlier.size === 0) return () => nothing;
  const failed = [...earlier].filter(([, part]) => !hasSucceeded(part)).map(([name]) => name);
  const again = withFollowers(steps, [...fromSteps, ...failed, ...[...begun].filter((name) => !earlier.has(name))]);
  const followers = steps.filter(({ after = [] }) => after.some(({ step = '' }) => again.has(step)));
  const whole = new Set([...fromSteps, ...followers.map(({ name }) => name)]);
  return (name) => {
    const before = earlier.get(name);
    if (before === undefined || whole.has(name)) return nothing;
    return { repeats: hasSucceeded(before) ? before.parent : '', repeatsParts: before.instance_id };
  };
}
