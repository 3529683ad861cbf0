import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { readSteps } from '../../../shared/workflow/changed-steps.js';
import { withFollowers } from '../../../shared/workflow/order-steps.js';

/** The parts of steps in earlier runs, by step name. */
export type EarlierSteps = ReadonlyMap<string, Instance__Output>;

/** The earlier runs that a step reuses. Both ids are empty if it reuses nothing. */
interface TakenOver {
  /** The run of the workflow whose result the step reuses. */
  repeats: string;
  /** The step's own earlier run, whose succeeded parts do not run again. */
  repeatsParts: string;
}

const nothingTakenOver: TakenOver = { repeats: '', repeatsParts: '' };

/**
 * Adds the steps of an ended run. It may have ended before it took over all due steps from earlier runs; these count as
 * its own.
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
 * Decides which earlier results each step reuses. A step runs again if it failed or a user has named it, and so do all
 * that come after a step that runs. Of a step that failed by itself, only the failed parts run again.
 *
 * @param begun the steps that have begun in this run
 */
export function takenOver(
  steps: readonly Step[],
  earlier: EarlierSteps,
  fromSteps: readonly string[],
  begun: Iterable<string>,
): (name: string) => TakenOver {
  if (earlier.size === 0) return () => nothingTakenOver;
  const failed = [...earlier].filter(([, part]) => !hasSucceeded(part)).map(([name]) => name);
  const again = withFollowers(steps, [...fromSteps, ...failed, ...[...begun].filter((name) => !earlier.has(name))]);
  // A step for any failure belongs to the failure of its own run.
  const followers = steps.filter(
    ({ after = [], on_any_failure: onAnyFailure }) => onAnyFailure || after.some(({ step = '' }) => again.has(step)),
  );
  const whole = new Set([...fromSteps, ...followers.map(({ name }) => name)]);
  return (name) => {
    const before = earlier.get(name);
    if (before === undefined || whole.has(name)) return nothingTakenOver;
    return { repeats: hasSucceeded(before) ? before.parent : '', repeatsParts: before.instance_id };
  };
}
