import { withoutRequestId } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import { waitMsOf } from '../../../../shared/job/wait.ts';
import type { Admit } from '../../store/transitions.ts';
import { contentHashOf, requestKeyOf } from './request-key.ts';
import { policyOf } from './run-policy.ts';

/** Converts a submitted job to the transition that stores it. */
export function toAdmit(
  job: Job__Output,
  id: string,
  bytes: Buffer,
  partition: number,
  now: number,
  fromFailStore: boolean,
): Admit {
  const { request_id: requestId } = job;
  return {
    kind: 'admit',
    id,
    clientId: job.instance_id !== '' || Boolean(requestId),
    partition,
    nodeGroup: job.node_group,
    taskId: job.task_id,
    type: job.type === '' ? 'default' : job.type,
    priority: job.priority ?? 100,
    dueAt: Math.min(Math.max(job.trigger_time, now), now + (job.max_debounce || Infinity)) + waitMsOf(job),
    createdAt: now,
    needFeedback: job.need_feedback,
    submitNodeGroup: job.submit_node_group,
    replaceOnExist: job.replace_on_exist,
    ignoreOnExist: job.ignore_on_exist || undefined,
    sameTypeOnly: job.same_type_only || undefined,
    fromFailStore,
    policy: policyOf(job),
    // The stored job lacks the request id, so nothing that is made from it can inherit one.
    job: requestId === undefined ? bytes : withoutRequestId(bytes),
    request: requestId ? { key: requestKeyOf(job.node_group, requestId), content: contentHashOf(job) } : undefined,
  };
}

/**
 * Shortens the `start_within` of a job by the time that has passed before its arrival: since its trigger time, or since
 * its submission if it has waited in a FailStore.
 */
export function countLateArrival({ policy, dueAt, id, fromFailStore }: Admit, triggerTime: number): void {
  if (policy.startWithinMs === undefined) return;
  const wantedAt = triggerTime > 0 ? triggerTime : fromFailStore ? timeOfId(id) : dueAt;
  policy.startWithinMs -= Math.max(0, dueAt - wantedAt);
}
