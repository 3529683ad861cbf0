import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { readSteps } from '../../../shared/workflow/changed-steps.js';
import { planAgain } from '../../../shared/workflow/plan-again.js';
import type { BegunStep } from '../../../shared/workflow/plan-steps.js';

/** The ends of steps in earlier runs with their parts, by step name. */
export type EarlierSteps = ReadonlyMap<string, BegunStep & { part: Instance__Output | undefined }>;

/**
 * Adds the steps of an ended run. It may have ended before it took over all due steps from earlier runs; these count as
 * its own.
 */
export function withSteps(
  steps: readonly Step[],
  before: EarlierSteps,
  { parts, rerun }: { parts: Instance__Output[]; rerun: Rerun | null | undefined },
): EarlierSteps {
  const { parts: own, begun, rerun: decided } = readSteps(parts, rerun);
  const plan = planAgain(steps, before, rerun, own.keys());
  const isDecided = new Set(Object.values(decided).flat());
  const left = [...before].filter(([name]) => {
    const state = own.get(name)?.state;
    return state === undefined
      ? plan.get(name) !== 'WHOLE' && !isDecided.has(name)
      : plan.get(name) === 'KEEP' && state === 'INSTANCE_STATE_CANCELLED';
  });
  return new Map([...[...begun].map(([name, end]) => [name, { ...end, part: own.get(name) }] as const), ...left]);
}
