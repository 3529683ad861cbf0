import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { isForDeletedRun } from '../../../../shared/job/ends/end-cause.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { findOwedParts, type OwedStore } from './owed-parts.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { Inherited } from '../../store/queue-rows.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type { InstanceRow } from '../../store/status-store.ts';

/**
 * Returns what a rerun must remember of the runs that it repeats. Undefined if it does not need them.
 *
 * @param state the state with which it begins
 */
export async function inheritedBy(
  store: OwedStore,
  { repeats: id, node_group: group }: Pick<Job__Output, 'repeats' | 'node_group'>,
  state: RunState | undefined,
): Promise<Inherited | undefined> {
  const earlier = id === '' ? undefined : await store.status.findInstance({ id });
  if (earlier?.nodeGroup !== group || earlier.type === builtInTypes.workflow) return undefined;
  const runs = await withRepeated(store, earlier);
  const { halfDone, others, deleted, isPartial } = await findOwedParts(store, runs);
  const isWithheld = !state?.checkpoint && hasCheckpoint(runs);
  if (halfDone.length + others.length + deleted.length === 0 && !isPartial && !isWithheld) return undefined;
  return {
    halfDone: [...deleted, ...halfDone.map(({ key }) => key)],
    ...(isPartial && { isPartial }),
    ...(isWithheld && { withheldCheckpoint: true }),
  };
}

/** Whether a chain of runs, newest first, leaves a checkpoint, or left one in a run that is deleted. */
function hasCheckpoint(runs: readonly InstanceRow[]): boolean {
  for (const { state, runState, endCause } of runs) {
    if (state === 'SUCCEEDED') return false;
    if (runState?.checkpoint) return true;
    if (isForDeletedRun(endCause)) return false;
  }
  return runs.at(-1)?.inherited?.withheldCheckpoint === true;
}
