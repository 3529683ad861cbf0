import type { InstanceRow } from '../../../store/status-store.ts';
import { outermostRunOf } from '../enclosing-run.ts';
import type { FailureStates, RepairStore } from './failure-states.ts';

/**
 * Returns a function that picks the open failures from a page of failed runs and parts, which `failures` has judged. A part is
 * open unless it was dismissed, or the failure of its run is settled.
 */
export function openOnes(
  store: RepairStore,
  failures: FailureStates,
): (rows: readonly InstanceRow[]) => Promise<InstanceRow[]> {
  const settledByParent = new Map<string, boolean>();
  const isRunSettled = async (part: InstanceRow): Promise<boolean> => {
    const run = await outermostRunOf(store, part);
    const verdict = (await failures.add([run])).of(run.id);
    return verdict !== undefined && verdict.state !== 'OPEN';
  };
  const isOpen = ({ id, parent, dismissal }: InstanceRow): boolean =>
    parent === undefined ? failures.of(id)?.state === 'OPEN' : !dismissal && !settledByParent.get(parent);
  return async (rows) => {
    for (const row of rows)
      if (row.parent !== undefined && !settledByParent.has(row.parent))
        settledByParent.set(row.parent, await isRunSettled(row));
    return rows.filter(isOpen);
  };
}
