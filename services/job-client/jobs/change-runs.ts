/** Cancels, retries and erasures. They read the group of a run themselves, which also checks its namespace. */
import { stepTimeoutMs } from '../../../shared/access/rpc-table.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { flag } from '../../../shared/job/field-checks.ts';
import { inNamespace } from '../../../shared/namespace/names.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import type { Canceller } from '../submit/canceller.ts';
import {
  checkErasure,
  checkJobCancel,
  checkJobName,
  checkJobRetry,
  isByRequestId,
  type JobCancel,
  type JobName,
  type RunCancel,
  type RunErasure,
  type RunRetry,
} from './check-requests.ts';
import { readInstance } from './wait-for-end.ts';

export async function cancelRun(
  deps: CallDeps & { canceller: Canceller },
  run: RunCancel,
): Promise<ResponseOf<'JobService/CancelJob'>> {
  const name: Exclude<RunCancel, string> = typeof run === 'string' ? { instance_id: run } : run;
  return deps.canceller.cancel({
    instance_id: name.instance_id ?? '',
    task_id: name.task_id ?? '',
    ...(isByRequestId(name) && { request_id: name.request_id ?? '' }),
    skip_handlers: flag(name.skip_handlers ?? false, 'skip_handlers') as boolean,
    node_group: inNamespace(deps.namespace ?? '', name.node_group || (await groupOf(deps, name))),
  });
}

/** Maximum number of ids in the result of a cancel. */
const maxCancelledIds = 1_000;

/** Cancels all pages of a filter, and sums them up like the cancel of a task. */
export async function cancelMatching(deps: CallDeps, filter: JobCancel): Promise<ResponseOf<'JobService/CancelJob'>> {
  const request = checkJobCancel(filter);
  const ids: string[] = [];
  let [count, isAnyRunning, token] = [0, false, ''];
  do {
    const page = await callOwner(deps, 'JobService/CancelJobs', { ...request, page_token: token }, stepTimeoutMs);
    ids.push(...page.instances.slice(0, maxCancelledIds - ids.length).map(({ instance_id: id }) => id));
    count += page.instances.length;
    isAnyRunning ||= page.instances.some(({ state }) => state === 'INSTANCE_STATE_CANCELLING');
    token = page.next_page_token;
  } while (token !== '');
  const outcome = count === 0 ? 'ALREADY_ENDED' : isAnyRunning ? 'CANCELLING' : 'CANCELLED';
  return {
    outcome: `CANCEL_OUTCOME_${outcome}`,
    instance_ids: ids,
    instance_count: count,
    more: false,
    schedule_id: '',
  };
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
