import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { batchOf, takenBy } from '../../../../shared/workflow/batches.ts';
import { repeatPart } from '../../../../shared/workflow/changed-steps.ts';
import { possiblePartIds } from '../../../../shared/workflow/part-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Finds the part of a run by its name, whichever release has stored it. */
export async function findPart(
  store: WithStatus<'findInstance'>,
  runId: string,
  name: string,
): Promise<InstanceRow | undefined> {
  for (const id of possiblePartIds(runId, name)) {
    const row = await store.status.findInstance({ id });
    if (row?.taskId === name && row.parent === runId) return row;
  }
  return undefined;
}

/** Lists the part of a run with this name and, for a step, its repetitions within the run. */
export async function partsNamed(
  store: WithStatus<'findInstance'>,
  runId: string,
  name: string,
  isStep: boolean,
): Promise<InstanceRow[]> {
  const parts: InstanceRow[] = [];
  do {
    const part = await findPart(store, runId, parts.length === 0 ? name : repeatPart(name, parts.length));
    if (part === undefined) break;
    parts.push(part);
  } while (isStep);
  return parts;
}

/** Throws INVALID_ARGUMENT if another batch has the name. Its result would pass for that of work which never ran. */
export function requireSameBatch(stored: InstanceRow | undefined, batch: string): void {
  const other = batchOf(stored) ?? batch;
  if (other !== batch) throw new LtsError('INVALID_ARGUMENT', takenBy(other));
}
