import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { Admit } from '../store/transitions.js';
import { policyOf } from './run-policy.js';

/** Converts a submitted job to the transition that stores it. */
export function toAdmit(
  job: Job__Output,
  id: string,
  bytes: Buffer,
  partition: number,
  now: number,
  fromFailStore: boolean,
): Admit {
  return {
    kind: 'admit',
    id,
    clientId: job.instance_id !== '',
    partition,
    nodeGroup: job.node_group,
    taskId: job.task_id,
    type: job.type === '' ? 'default' : job.type,
    priority: job.priority ?? 100,
    dueAt: Math.max(job.trigger_time, now),
    createdAt: now,
    needFeedback: job.need_feedback,
    submitNodeGroup: job.submit_node_group,
    replaceOnExist: job.replace_on_exist,
    fromFailStore,
    policy: policyOf(job),
    job: bytes,
  };
}
