/* Finds work that a worker has reported as done after the tracker had given up its attempt. */
import { completedDespiteCancel } from '../../../../shared/job/failure-output.ts';
import { partPages } from '../../core/queue/part-pages.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Whether a run without success may have lost an attempt. Only such a run is worth a read of its attempts. */
function mayHaveLateSuccess({ state, attempts, retryTimes, lostTimes }: InstanceRow): boolean {
  // The loss of an attempt that was sent ahead is not counted.
  const mayHaveLost = lostTimes > 0 || attempts > retryTimes + 1;
  return state !== 'SUCCEEDED' && attempts > 0 && (state === 'LOST' || state === 'CANCELLED' || mayHaveLost);
}

/** Returns a text if a run counts as failed although its work is done. */
export async function lateSuccess(store: WithStatus<'listAttempts'>, row: InstanceRow): Promise<string | undefined> {
  if (!mayHaveLateSuccess(row)) return undefined;
  if (row.endCause === 'END_CAUSE_COMPLETED_DESPITE_CANCEL')
    return `in run ${row.id}, ${completedDespiteCancel}, so its work is done; start any downstream schedules with "lts schedule trigger --at"`;
  const late = (await store.status.listAttempts(row.id)).find(({ lateOutcome }) => lateOutcome === 'SUCCESS');
  return (
    late &&
    `attempt ${late.attempt} of run ${row.id} has reported success after the tracker had given it up, so its work is done`
  );
}

/** Like `lateSuccess`, for the shards and parts of a run. */
export async function lateSuccessOfParts(
  store: WithStatus<'listAttempts' | 'listByIds'>,
  run: InstanceRow,
): Promise<string | undefined> {
  for await (const parts of partPages(store, run, ['FAILED', 'LOST', 'CANCELLED']))
    for (const part of parts.filter(mayHaveLateSuccess)) {
      const found = await lateSuccess(store, part);
      if (found !== undefined) return found;
    }
  return undefined;
}
