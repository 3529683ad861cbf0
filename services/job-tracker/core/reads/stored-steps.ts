import { isTruncated } from '../../../../shared/text/truncated.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import { type PartState, readSteps, type StoredSteps } from '../../../../shared/workflow/changed-steps.ts';
import { partPages } from '../queue/part-pages.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Maximum number of large results that are read for one workflow. Plans treat further ones as truncated. */
const maxLargeResults = 32;

/** A part of a workflow. */
export type StepPart = PartState & { id: string; row: InstanceRow };

/** Reads the steps of a workflow, with the decisions of users about them. */
export async function storedSteps(
  store: WithStatus<'listByIds' | 'findInstance'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
  rerun: Rerun | null,
): Promise<StoredSteps<StepPart>> {
  return readSteps(await stepParts(store, run), rerun);
}

export async function stepParts(
  store: WithStatus<'listByIds' | 'findInstance'>,
  run: Pick<InstanceRow, 'id' | 'nodeGroup'>,
): Promise<StepPart[]> {
  const found: StepPart[] = [];
  let resultsLeft = maxLargeResults;
  for await (const rows of partPages(store, run))
    for (const row of rows) {
      // Conditions and inputs depend on the whole result.
      const isRead = row.state === 'SUCCEEDED' && isTruncated(row.message) && resultsLeft-- > 0;
      const whole = isRead ? await store.status.findInstance({ id: row.id }) : undefined;
      found.push({
        id: row.id,
        row,
        state: `INSTANCE_STATE_${row.state}`,
        message: (whole ?? row).message,
        end_cause: row.endCause ?? 'END_CAUSE_ORDINARY',
        ended_at: row.endedAt,
        job: { task_id: row.taskId },
      });
    }
  return found;
}
