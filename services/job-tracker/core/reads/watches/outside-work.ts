/* Finds the work that other processes still have, so that a test server moves its time only after it. */
import type { WorkerDirectory } from '../../dispatch/worker-directory.ts';
import type { PollingWorkers } from '../../dispatch/polling/polling-workers.ts';
import type { FeedbackDelivery } from '../../feedback/feedback-delivery.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import type { WithStatus } from '../../../store/status-store.ts';

export interface OutsideWorkDeps {
  store: WithStatus<'countParts'>;
  groups: Pick<OwnedGroups, 'executions' | 'groups'>;
  directory: Pick<WorkerDirectory, 'find'>;
  pollers: Pick<PollingWorkers, 'betweenPolls'>;
  delivery: Pick<FeedbackDelivery, 'receivers'>;
}

/** Names the attempts, workers and receivers that are at work. Coordinators are left out: they share the server's clock. */
export async function outsideWork(deps: OutsideWorkDeps): Promise<string[]> {
  const { groups, directory, pollers, delivery } = deps;
  const names: string[] = [];
  for (const execution of Array.from(groups.executions.values())) {
    if (directory.find(execution.worker)?.coordinator || (await onlyWaits(deps, execution))) continue;
    names.push(`run ${execution.id} of group ${execution.nodeGroup}`);
  }
  for (const { identity, group } of pollers.betweenPolls())
    if ((groups.groups.get(group)?.readyCount ?? 0) > 0)
      names.push(`worker ${identity.nodeId}, which has not asked for the ready jobs of group ${group},`);
  for (const { inFlight, submitNodeGroup } of delivery.receivers())
    if (inFlight.size > 0) names.push(`a receiver of the results of group ${submitNodeGroup}`);
  return names;
}

/** Whether an attempt can do nothing until one of its parts ends. */
async function onlyWaits({ store }: OutsideWorkDeps, execution: Execution): Promise<boolean> {
  if (!execution.waitsForParts || execution.cancelling) return false;
  const { stored, ended } = await store.status.countParts(execution.id);
  return stored - ended >= (execution.partsWanted || 1);
}
