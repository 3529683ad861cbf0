import { attemptsOf, findInstance } from './find-instance.js';
import type { OwnerCalls } from './owner-calls.js';
import type { PartsOwner } from './parts-owner.js';

/**
 * Warns if a part without a name was stored before the last sleep of its run. The numbers of such parts begin at 1 in
 * each attempt, so new work with equal content passes for work that is done. The tracker refuses other content.
 */
export async function warnIfFromBeforeSleep(calls: OwnerCalls, owner: PartsOwner, partId: string): Promise<void> {
  const { instanceId, nodeGroup, signal } = owner;
  const attempts = await attemptsOf(calls, signal, instanceId);
  const sleep = attempts.findLastIndex(({ outcome }) => outcome === 'ATTEMPT_OUTCOME_SLEEPS');
  if (sleep < 0) return;
  const part = await findInstance(calls, signal, { instance_id: partId, node_group: nodeGroup });
  if (part !== undefined && part.created_at < (attempts[sleep + 1]?.assigned_at ?? 0))
    owner.warn(
      'an unnamed part has the same content as a part from before the sleep, so it does not run again; if it is new work, name it',
    );
}
