import type { Metadata } from '@grpc/grpc-js';
import { invalidField, LtsError } from '../../../shared/errors/lts-error.ts';
import type { CancelJobRequest } from '../../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
import type { CancelJobResponse__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import { isId } from '../../../shared/ids.ts';
import { callOwner, type CallDeps } from '../discover/call-owner.ts';
import type { UnsentJobs } from '../unsent/unsent-jobs.ts';
import { groupForm, requestIdCheck } from '../../../shared/job/job-names.ts';
import { isTaskId } from '../../../shared/job/names/name-rule.ts';

/** Cancels jobs at the owner, or queues the cancel behind the job's entries in the FailStore. */
export class Canceller {
  readonly #deps: CallDeps;
  readonly #unsentJobs: UnsentJobs | undefined;
  readonly #timeoutMs: number;

  constructor(deps: CallDeps, unsentJobs: UnsentJobs | undefined, timeoutMs: number) {
    this.#deps = deps;
    this.#unsentJobs = unsentJobs;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Cancels a job. The cancel is stored only if the job is stored here; otherwise it fails with NO_TRACKER without a
   * tracker.
   *
   * @param signal ends the tries, since a late one would also cancel the jobs that its caller has submitted since
   */
  async cancel(
    request: CancelJobRequest,
    metadata?: Metadata,
    signal?: AbortSignal,
  ): Promise<CancelJobResponse__Output> {
    check(request);
    const stored = this.#unsentJobs?.addCancel(request);
    if (stored === undefined)
      return callOwner(this.#deps, 'JobService/CancelJob', request, this.#timeoutMs, metadata, signal);
    await stored;
    const ids = request.instance_id ? [request.instance_id] : [];
    return {
      outcome: 'CANCEL_OUTCOME_STORED_LOCALLY',
      instance_ids: ids,
      instance_count: ids.length,
      more: false,
      schedule_id: '',
    };
  }
}

function check(request: CancelJobRequest): void {
  const { instance_id: id = '', task_id: taskId = '', node_group: nodeGroup = '' } = request;
  if (typeof nodeGroup !== 'string' || !groupForm.test(nodeGroup))
    throw invalidField('node_group', `node_group is ${JSON.stringify(nodeGroup)}; name the group of the job`);
  if (request.request_id) return void requestIdCheck(request.request_id, 'request_id');
  if (id === '' && taskId === '')
    throw new LtsError('INVALID_ARGUMENT', 'instance_id and task_id are empty; give one of them');
  if (id !== '' && (typeof id !== 'string' || !isId(id)))
    throw invalidField('instance_id', `instance_id is ${JSON.stringify(id)}; give the UUIDv7 that submit gave`);
  if (id === '' && !isTaskId(taskId))
    throw invalidField('task_id', `task_id is ${JSON.stringify(taskId)}; give the task_id of the job`);
}
