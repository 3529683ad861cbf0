import { obstacle, type PlanRow } from '../../../../shared/rerun/plan.ts';
import { undoingSteps } from '../../../../shared/workflow/undoes.ts';
import { jobOf } from '../waiting/run-state.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import { withReruns } from '../../store/find-runs.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { type ObstacleStore, succeededAlone } from '../../core/history/done-work.ts';

/**
 * Returns an obstacle for each step of a workflow that should have undone work and has not succeeded. That work may or may
 * not stand, so the workflow can neither repeat it nor build on it.
 */
export async function unfinishedUndos(store: ObstacleStore, row: InstanceRow): Promise<PlanRow[]> {
  const { workflow, rerun } = jobOf(row);
  if (!workflow) return [];
  const { parts, begun } = await storedSteps(store, row, rerun);
  const rows: PlanRow[] = [];
  for (const name of undoingSteps(workflow.steps, begun).keys()) {
    const undo = parts.get(name)?.row;
    if (undo === undefined || undo.state === 'SUCCEEDED' || undo.attempts === 0) continue;
    const stored = await store.status.findInstance({ id: undo.id });
    if (stored && (await succeededAlone(store, stored))) continue;
    const newest = (await withReruns(store, [undo])).at(-1) ?? undo;
    const text = `step ${name} of run ${row.id} has not succeeded, so the work that it undoes may still stand; first finish it with "lts job retry ${newest.id}"`;
    rows.push(...obstacle('UNKNOWN', text));
  }
  return rows;
}
