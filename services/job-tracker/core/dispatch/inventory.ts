import type { HeldAttempt__Output } from '../../../../shared/grpc/generated/lts/v1/HeldAttempt.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { Worker } from './worker.ts';

/**
 * Takes one entry of a worker's inventory, and stops the attempt if the store does not have it. It also stops one whose
 * parts a rewind may have lost, since only a new attempt adds them again.
 *
 * @param isOld whether the entry answers an earlier request
 */
export function takeHeld(groups: OwnedGroups, worker: Worker, held: HeldAttempt__Output, isOld: boolean): void {
  const { instance_id, attempt, finished } = held;
  const execution = groups.executions.get(instance_id);
  // Older workers do not say that a job with shards has parts.
  const hasParts = held.added_parts || execution?.policy.placement?.cut === true;
  // Keeps only attempts that the store knows, so that an endless list cannot fill the memory.
  if (execution?.attempt === attempt && !(hasParts && groups.isInDoubt(execution))) {
    if (!isOld) worker.inventory.set(instance_id, { attempt, finished });
    return;
  }
  if (groups.rewind.doubtedBelow > 0) worker.addStray(instance_id, attempt);
  if (!finished) worker.session?.cancel({ instance_id, attempt });
}

/**
 * Returns the attempts that the worker had at the request and does not list in its answer, without those that have
 * ended, are ending or were given up since.
 */
export function lostBy(worker: Worker, questioned: ReadonlySet<Execution>, listed: Worker['inventory']): Execution[] {
  return [...questioned].filter((execution) => {
    const { id, attempt, finishing, onWorker } = execution;
    return worker.executions.has(execution) && !finishing && onWorker && listed.get(id)?.attempt !== attempt;
  });
}
