import { useEffect, useState } from 'preact/hooks';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import { confirmedActionCount } from '../components/dialog.tsx';
import { call } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
import { repairableStates, stateOf } from '../state/run-states.ts';

/** Reads a run and those around it, the innermost first. The list ends before a run that cannot be read. */
export async function readOuterRuns(id: string | undefined): Promise<Run[]> {
  if (id === undefined) return [];
  const { instance } = (await call('AdminService/GetInstance', { instance_id: id }).catch(() => undefined)) ?? {};
  return instance === undefined ? [] : [instance, ...(await readOuterRuns(instance.parent))];
}

/** Returns the tasks and titles of such a list of runs, the outermost first. */
export function nameOfRuns(runs: readonly Run[]): string {
  const names = runs.map(({ job: { task_id: task, title } = {} }) => (title ? `${task} (${title})` : task));
  return names.toReversed().join(' › ');
}

/**
 * Returns the runs to which a step or part belongs, or undefined until they are read. A step in another group has no
 * parent, so its workflow is found by its task id, and only if the step needs a repair.
 */
export function useOuterRuns(run: Run): readonly Run[] | undefined {
  const needsRepair = repairableStates.includes(stateOf(run));
  const id = run.parent ?? (needsRepair ? runNamedIn(run.job?.task_id ?? '') : undefined);
  const [runs, setRuns] = useState<Run[]>();
  useEffect(() => {
    if (id !== undefined) void readOuterRuns(id).then(setRuns);
  }, [id, confirmedActionCount.value]);
  return id === undefined ? [] : runs;
}
