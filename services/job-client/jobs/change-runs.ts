/** Cancels, retries and erasures. They read the group of a run themselves, which also checks its namespace. */
import { stepTimeoutMs } from '../../../shared/access/rpc-table.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { inNamespace } from '../../../shared/namespace/names.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import type { Canceller } from '../submit/canceller.ts';
import {
  checkErasure,
  checkJobName,
  checkJobRetry,
  isByRequestId,
  type JobName,
  type RunErasure,
  type RunName,
  type RunRetry,
} from './check-requests.ts';
import { readInstance } from './wait-for-end.ts';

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
