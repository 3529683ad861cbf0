/* A worker may report a success after the tracker has given its attempt up. The next attempt then ends with that result, unsent. */
import type { Execution } from '../queue/owned-groups.ts';
import type { AttemptRow, WithStatus } from '../../store/status-store.ts';

/** Reads the late result that spares this attempt, if any. Returns no promise if no earlier one can have been given up. */
export function lateResultFor(
  store: WithStatus<'listAttempts'>,
  { id, attempt, lostTimes, retryTimes, policy }: Execution,
): Promise<string | undefined> | undefined {
  if (lostTimes === 0 && !policy.wasLostAhead && (retryTimes === 0 || policy.timeoutMs === 0)) return undefined;
  return store.status.listAttempts(id).then((attempts) => {
    const last = attempts.findLast((each) => each.attempt < attempt && mayHaveBegun(each));
    return last?.lateOutcome === 'SUCCESS' ? last.lateMessage : undefined;
  });
}

function mayHaveBegun({ outcome, startedAt }: AttemptRow): boolean {
  return outcome !== 'INTERRUPTED' || startedAt > 0;
}
