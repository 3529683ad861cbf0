/*
 * Finds out whether an ended at-most-once run with shards may have been cut off in a hook. Its next attempt would decide
 * that (`task-tracker/shards/lost-hooks.ts`), but none comes after a cancel, or if the schedule is deleted.
 */
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { numberForm } from '../../../../shared/workflow/part-id.ts';
import { isAtMostOnce } from '../../store/common/open-rules.ts';
import type { AttemptRow, InstanceRow, WithStatus } from '../../store/status-store.ts';
import { partPages } from '../queue/part-pages.ts';

/** Whether an attempt may have been stopped inside the code of a user. */
export function isCut({ outcome, endCause, startedAt }: AttemptRow): boolean {
  if (outcome === 'LOST') return true;
  return (
    startedAt !== 0 && (outcome === 'CANCELLED' || (outcome === 'INTERRUPTED' && endCause !== 'END_CAUSE_OUTCOME_KEPT'))
  );
}

export async function mayHaveCutHook(
  store: WithStatus<'listAttempts' | 'listByIds'>,
  row: InstanceRow,
  job: Job__Output,
): Promise<boolean> {
  if (row.endCause === 'END_CAUSE_HOOK_CUT_OFF') return true;
  if (!job.sharding || !isAtMostOnce(job, row) || row.state === 'SUCCEEDED') return false;
  const attempts = await store.status.listAttempts(row.id);
  const { attempt: marked = 0, hasBegun = false } = row.hookMark ?? {};
  if (hasBegun && attempts.some((each) => each.attempt === marked && isCut(each))) return true;
  // An attempt that has ended by itself has judged those before it, and knew which hooks there are.
  const last = attempts.findLast((each) => each.outcome === 'LOST' || each.startedAt !== 0);
  if (last === undefined || last.attempt <= marked || !isCut(last)) return false;
  // Without a mark, it may have been in `before` if there is no shard, and in `after` if all had ended by themselves.
  for await (const parts of partPages(store, row))
    for (const { taskId, state, endedAt } of parts)
      if (numberForm.test(taskId) && (state === 'CANCELLED' || endedAt === 0 || endedAt >= last.endedAt)) return false;
  return true;
}
