import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { RestKeyRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RestKeyRequest.ts';
import { isId } from '../../../../shared/ids.ts';
import { milliseconds, refuse } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { noKeyToRest } from '../../../../shared/job/limit-fields.ts';
import { runsAround } from '../../core/queue/runs-around.ts';
import { mainKeyOf } from '../../store/key-store.ts';
import type { RunStateDeps } from './run-state.ts';

/** Holds the jobs of the key under which an attempt runs. Throws ATTEMPT_OVER, and INVALID_ARGUMENT if it has no key. */
export async function restKey(deps: RunStateDeps, request: RestKeyRequest__Output): Promise<void> {
  const { instance_id: id, node_group: nodeGroup, fencing_token: fence, delay } = request;
  groupCheck(nodeGroup, 'node_group');
  if (!isId(id)) refuse('instance_id', id, 'use that of the task');
  milliseconds(delay, 'delay');
  deps.ownership.require(nodeGroup, fence);
  const execution = deps.groups.executions.get(id);
  if (execution?.fence !== fence || execution.nodeGroup !== nodeGroup)
    throw new LtsError('ATTEMPT_OVER', `the attempt is not the current one of run ${id} in group ${nodeGroup}`);
  const holder = (await runsAround(deps.store, id)).find(({ limitKey }) => limitKey);
  if (!holder?.limitKey) throw noKeyToRest(id);
  const rest = { key: mainKeyOf(holder.limitKey), until: deps.clock.now() + delay };
  await deps.signalRelay.send({ id: holder.id, nodeGroup: holder.nodeGroup, rest });
}
