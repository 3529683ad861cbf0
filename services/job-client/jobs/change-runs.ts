/** Cancels, retries and erasures. They read the group of a run themselves, which also checks its namespace. */
import { stepTimeoutMs } from '../../../shared/access/rpc-table.js';
import type { ResponseOf } from '../../../shared/grpc/methods.js';
import { inNamespace } from '../../../shared/namespace/names.js';
import { type CallDeps, callOwner } from '../discover/call-owner.js';
import type { Canceller } from '../submit/canceller.js';
import {
  checkErasure,
  checkJobName,
  checkJobRetry,
  isByRequestId,
  type JobName,
  type RunErasure,
  type RunName,
  type RunRetry,
} from './check-requests.js';
import { readInstance } from './wait-for-end.js';

export async function cancelRun(
  deps: CallDeps & { canceller: Canceller },
  run: RunName,
): Promise<ResponseOf<'JobService/CancelJob'>> {
  const name: JobName = typeof run === 'string' ? { instance_id: run } : run;
  return deps.canceller.cancel({
    instance_id: name.instance_id ?? '',
    task_id: name.task_id ?? '',
    ...(isByRequestId(name) && { request_id: name.request_id ?? '' }),
    node_group: inNamespace(deps.namespace ?? '', name.node_group || (await groupOf(deps, name))),
  });
}

export async function retryRuns(deps: CallDeps, given: RunRetry): Promise<ResponseOf<'JobService/RetryJobs'>> {
  const request = checkJobRetry(given);
  request.node_group ??= await groupOf(deps, request);
  return callOwner(deps, 'JobService/RetryJobs', request, stepTimeoutMs);
}

export async function eraseRuns(deps: CallDeps, given: RunErasure): Promise<ResponseOf<'JobService/EraseJobs'>> {
  const request = checkErasure(given);
  request.node_group ??= await groupOf(deps, request);
  return callOwner(deps, 'JobService/EraseJobs', request, stepTimeoutMs);
}

async function groupOf(deps: CallDeps, { instance_id: id }: JobName): Promise<string> {
  if (!id) return '';
  return (
    (await readInstance(deps, { ...checkJobName({ instance_id: id }), without_payload: true })).job?.node_group ?? ''
  );
}
