import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import { encodeJob, withInstanceId } from '../../../shared/grpc/codecs/job-codec.js';
import { newId } from '../../../shared/ids.js';
import { checkJob } from '../../../shared/job/check-job.js';
import { readJob } from '../../../shared/job/read-job.js';
import { unknownField } from '../../../shared/job/unknown-field.js';

/** Takes the results of one call of the caller; a job is known to it by its place. */
export interface ResultSink {
  settle(index: number, result: SubmitResult__Output): void;
}

/** A job under way: its bytes, and what routing and answering need. */
export interface PendingJob {
  readonly bytes: Buffer;
  readonly nodeGroup: string;
  readonly taskId: string;
  readonly instanceId: string;
  readonly sink: ResultSink;
  readonly index: number;
  /** The job comes from a FailStore and must not replace later submissions. */
  readonly late: boolean;
  /** Set for good once a try has ended without a sure answer. */
  mayBeStored?: true;
  /** The last answer was OLDER_TRACKER, which holds up no other job of the group. */
  needsUpdate?: boolean;
  /** The job has a field that this release does not know. */
  readonly isNewer?: boolean;
}

/** A checked job of this language, made into bytes. Throws INVALID_ARGUMENT. */
export function fromValues(job: unknown, submitNodeGroup: string, sink: ResultSink, index: number): PendingJob {
  const checked = checkJob(job, submitNodeGroup);
  if (!checked.instance_id) checked.instance_id = newId();
  const { node_group: nodeGroup = '', task_id: taskId = '', instance_id: instanceId } = checked;
  return { bytes: encodeJob(checked), nodeGroup, taskId, instanceId, sink, index, late: false };
}

/** A job that came as bytes, checked; it passes on as it is, with fields that this version does not know. Throws INVALID_ARGUMENT. */
export function fromBytes(bytes: Buffer, sink: ResultSink, index: number, late = false): PendingJob {
  const isNewer = unknownField(bytes) !== undefined;
  const { node_group: nodeGroup, task_id: taskId, instance_id: sent } = readJob(bytes, late);
  if (sent !== '') return { bytes, nodeGroup, taskId, instanceId: sent, sink, index, late, isNewer };
  const instanceId = newId();
  return { bytes: withInstanceId(bytes, instanceId), nodeGroup, taskId, instanceId, sink, index, late, isNewer };
}

/** What entries of one job are queued behind: its group and its task. */
export function keyOf(nodeGroup: string, taskId: string): string {
  return `${nodeGroup}\n${taskId}`;
}
