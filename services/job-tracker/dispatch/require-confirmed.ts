import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Execution, OwnedGroups } from '../queue/owned-groups.js';
import { leaseMsOf } from './poll-incarnation.js';

/**
 * Refuses a part or a checkpoint of an attempt from before a rewind, until its worker's inventory shows that it has lost
 * no parts. It would hide their loss. Workers that poll have neither parts nor inventories.
 */
export function requireConfirmed(groups: Pick<OwnedGroups, 'isInDoubt'>, execution: Execution | undefined): void {
  if (execution === undefined || !groups.isInDoubt(execution) || leaseMsOf(execution.worker.incarnation) !== undefined)
    return;
  throw new LtsError(
    'LOADING',
    `the store went back in time, and the worker of run ${execution.id} has not reported since; call again`,
  );
}
