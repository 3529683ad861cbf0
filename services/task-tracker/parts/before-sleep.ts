import { DoNotRetry } from '../run/outcome.js';
import { attemptsOf, findInstance } from './find-instance.js';
import type { OwnerCalls } from './owner-calls.js';

/**
 * Throws if a part without a name was stored before the last sleep of its run. The numbers of such parts begin at 1 in
 * each attempt, so new work would pass for work that is done.
 */
export async function refuseFromBeforeSleep(
  calls: OwnerCalls,
  { instanceId, nodeGroup, signal }: { instanceId: string; nodeGroup: string; signal: AbortSignal },
  partId: string,
): Promise<void> {
  const attempts = await attemptsOf(calls, signal, instanceId);
  const sleep = attempts.findLastIndex(({ outcome }) => outcome === 'ATTEMPT_OUTCOME_SLEEPS');
  if (sleep < 0) return;
  const part = await findInstance(calls, signal, { instance_id: partId, node_group: nodeGroup });
  if (part !== undefined && part.created_at < (attempts[sleep + 1]?.assigned_at ?? 0))
    throw new DoNotRetry('a part has no name; a run that adds parts before and after a sleep must name them');
}
