import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import { type PartState, readSteps, type StoredSteps } from '../../../shared/workflow/changed-steps.js';
import { type EarlierSteps, withSteps } from '../../../shared/workflow/steps-again.js';
import { partPages } from '../queue/part-pages.js';
import { withRepeated } from '../store/find-runs.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';

/** A part of a workflow. */
export type StepPart = PartState & { id: string };

/** Reads the steps of a workflow, with the decisions of users about them. */
export async function storedSteps(
  store: WithStatus<'listByIds'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
  rerun: Rerun | null,
): Promise<StoredSteps<StepPart>> {
  return readSteps(await partsOf(store, run), rerun);
}

/** Reads the steps that the retry of a run finds: its own, and those that it has not taken over from earlier runs. */
export async function stepsOfChain(
  store: WithStatus<'listByIds' | 'findInstance'>,
  row: InstanceRow,
  steps: readonly Step[],
): Promise<EarlierSteps<StepPart>> {
  let earlier: EarlierSteps<StepPart> = new Map();
  for (const run of (await withRepeated(store, row)).toReversed()) {
    const { rerun } = decodeJob(run.job ?? Buffer.alloc(0));
    earlier = withSteps(steps, earlier, { parts: await partsOf(store, run), rerun });
  }
  return earlier;
}

async function partsOf(
  store: WithStatus<'listByIds'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
): Promise<StepPart[]> {
  const found: StepPart[] = [];
  for await (const rows of partPages(store, run))
    for (const { id, state, message, endedAt, taskId } of rows)
      found.push({ id, state: `INSTANCE_STATE_${state}`, message, ended_at: endedAt, job: { task_id: taskId } });
  return found;
}
