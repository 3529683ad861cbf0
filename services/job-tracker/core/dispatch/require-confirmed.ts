import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { isId } from '../../../../shared/ids.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import { leaseMsOf } from './polling/poll-incarnation.ts';

/**
 * Refuses a part or a checkpoint of an attempt from before a rewind, until its worker's inventory shows that it has lost
 * no parts. It would hide their loss. Workers that poll have no inventories, and name their last part instead.
 */
export function requireConfirmed(groups: Pick<OwnedGroups, 'isInDoubt'>, execution: Execution | undefined): void {
  if (execution === undefined || !groups.isInDoubt(execution) || leaseMsOf(execution.worker.incarnation) !== undefined)
    return;
  throw new LtsError(
    'LOADING',
    `the store went back in time, and the worker of run ${execution.id} has not reported since; call again`,
  );
}

export const lostPartsText = 'the store went back in time, and has lost parts of this attempt';

/** Whether a rewind has lost the last part that an attempt has added. It loses the newest first. */
export async function hasLostPart(
  { groups, store }: { groups: Pick<OwnedGroups, 'executions' | 'isInDoubt'>; store: WithStatus<'findInstance'> },
  runId: string,
  partId: string,
): Promise<boolean> {
  const execution = groups.executions.get(runId);
  if (execution === undefined || !groups.isInDoubt(execution) || !isId(partId)) return false;
  return (await store.status.findInstance({ id: partId })) === undefined;
}
