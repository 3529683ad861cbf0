import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { type PartState, readSteps } from '../workflow/changed-steps.ts';
import { planWorkflowRerun } from './plan-workflow.ts';
import type { BegunStep } from '../workflow/plan-steps.ts';

/** The ends of steps in earlier runs with their parts, by step name. */
export type EarlierSteps<Part> = ReadonlyMap<string, BegunStep & { part: Part | undefined }>;

/**
 * Adds the steps of an ended run. It may have ended before it took over all due steps from earlier runs; these count as
 * its own.
 */
export function withSteps<Part extends PartState>(
  steps: readonly Step[],
  before: EarlierSteps<Part>,
  { parts, rerun }: { parts: Part[]; rerun: Rerun | null | undefined },
): EarlierSteps<Part> {
  const { parts: own, begun, rerun: decided } = readSteps(parts, rerun);
  const plan = planWorkflowRerun(steps, before, rerun, own.keys());
  const isDecided = new Set(Object.values(decided).flat());
  // The run has gone on from the failure of a disabled step, as after a decision.
  for (const { name = '', disabled } of steps) if (disabled && before.get(name)?.end === 'FAILED') isDecided.add(name);
  const left = [...before].filter(([name]) => {
    const state = own.get(name)?.state;
    return state === undefined
      ? plan.get(name) !== 'WHOLE' && !isDecided.has(name)
      : plan.get(name) === 'KEEP' && state === 'INSTANCE_STATE_CANCELLED';
  });
  return new Map([...[...begun].map(([name, end]) => [name, { ...end, part: own.get(name) }] as const), ...left]);
}
