/*
 * The steps of the runs that a workflow repeats. If the retention has deleted one of those runs, a step without a record may
 * have run there, unless it follows a step that has run since.
 */
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { endCauseOf, isForDeletedRun } from '../../../shared/job/ends/end-cause.ts';
import { failForDeletedRun } from '../run/noted-cause.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { maxRepeats } from '../../../shared/job/repeats.ts';
import { failurePart, stepOfPart } from '../../../shared/workflow/changed-steps.ts';
import { withFollowers } from '../../../shared/workflow/order-steps.ts';
import { type EarlierSteps, withSteps } from '../../../shared/rerun/repeated-steps.ts';
import { earlierRuns } from '../parts/find-instance.ts';
import type { WorkflowContext } from './run-workflow.ts';

export interface EarlierWork {
  steps: EarlierSteps<Instance__Output>;
  /** Names of the steps whose outcome only a deleted run knew. */
  unknown: ReadonlySet<string>;
}

export async function readEarlierWork(context: WorkflowContext, job: Job__Output): Promise<EarlierWork> {
  const all = job.workflow?.steps ?? [];
  const runs: Instance__Output[] = [];
  for await (const run of earlierRuns(context, job)) runs.unshift(run);
  let hasGap = (runs[0]?.job ?? job).repeats !== '' && runs.length < maxRepeats;
  const own = hasGap ? await partsOf(context, context.instanceId, true) : [];
  const fresh = [...(job.rerun?.from_steps ?? []), ...stepsRunIn(own)];
  let steps: EarlierWork['steps'] = new Map();
  for (const run of runs) {
    const parts = await partsOf(context, run.instance_id, hasGap);
    steps = withSteps(all, steps, { parts, rerun: run.job?.rerun });
    fresh.push(...(run.job?.rerun?.from_steps ?? []), ...stepsRunIn(parts));
    // Only a forced retry follows such a run.
    if (parts.length === 0 && isForDeletedRun(endCauseOf(run))) hasGap = false;
  }
  if (!hasGap) return { steps, unknown: new Set() };
  if (own.length + steps.size + fresh.length === 0) failForDeletedRun(context.signal);
  const known = withFollowers(all, fresh);
  const unknown = all.filter((step) => !known.has(step.name) && !steps.has(step.name) && !step.on_any_failure);
  return { steps, unknown: new Set(unknown.map(({ name }) => name)) };
}

/** Returns the steps whose parts have not just taken over an earlier outcome. */
function stepsRunIn(parts: readonly Instance__Output[]): string[] {
  return parts.flatMap((part) => {
    const { job } = part;
    const step = stepOfPart(job?.task_id ?? '');
    const isKeptFailure = job?.task_id === failurePart(step) && !isForDeletedRun(endCauseOf(part));
    return isKeptFailure || typeof job?.known_result === 'string' ? [] : step;
  });
}

export async function partsOf(
  context: WorkflowContext,
  instanceId: string,
  withJobs = false,
): Promise<Instance__Output[]> {
  const parts: Instance__Output[] = [];
  for await (const part of context.parts.list([], { instanceId, withJobs })) parts.push(part);
  return parts;
}
