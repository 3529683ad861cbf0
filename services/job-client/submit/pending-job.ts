import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { encodeJob, readGivenFields, withInstanceId } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import type { AnyJob } from '../../../shared/job/job-field.ts';
import { readJob } from '../../../shared/job/read-job.ts';
import { unknownField } from '../../../shared/job/unknown-field.ts';
import { joinTrace, type TraceContext } from '../../../shared/trace/trace-context.ts';
import { jobInNamespace } from '../../../shared/namespace/groups.ts';

/** Receives the results of one submit call, by the index of each job. */
export interface ResultSink {
  settle(index: number, result: SubmitResult__Output): void;
  /** Whether the job has its result. Needed only by sinks whose callers have deadlines. */
  isSettled?(index: number): boolean;
}

/** A job in flight: its bytes, and the data needed to route and answer it. */
export interface PendingJob {
  readonly bytes: Buffer;
  readonly nodeGroup: string;
  readonly taskId: string;
  readonly instanceId: string;
  /** Group and `limit_key`, if the job has one. */
  readonly orderKey?: string | undefined;
  readonly sink: ResultSink;
  readonly index: number;
  /** Whether the job comes from a FailStore. It must then not replace later submissions. */
  readonly late: boolean;
  /** Whether the caller keeps the job itself, so that it must not go into a FailStore. */
  readonly noFailStore?: true;
  /** Whether the caller has stored the job itself, as in an outbox. */
  readonly isKept?: true;
  /** Set once a try has ended with an unknown outcome, and never cleared. */
  mayBeStored?: true;
  /** Whether the last answer was OLDER_TRACKER, which blocks no other job of the group. */
  needsUpdate?: boolean;
  /** Whether the job has a field that this release does not know. */
  readonly isNewer?: boolean;
}

/** Whether the caller of the job still waits for its result. */
export function isAwaited({ sink, index }: PendingJob): boolean {
  return sink.isSettled?.(index) !== true;
}

/** Checks and encodes a job given as a JavaScript object. Throws INVALID_ARGUMENT. */
export function fromValues(
  job: unknown,
  submitNodeGroup: string,
  sink: ResultSink,
  index: number,
  trace?: TraceContext,
  namespace = '',
): PendingJob {
  const checked = joinTrace(jobInNamespace(namespace, checkJob(job, submitNodeGroup)), trace);
  if (!checked.instance_id) checked.instance_id = newId();
  const { node_group: nodeGroup = '', task_id: taskId = '', instance_id: instanceId } = checked;
  const orderKey = orderKeyOf(checked);
  const named = checked.request_id ? withRequestName(sink, checked.request_id, nodeGroup) : sink;
  return { bytes: encodeJob(checked), nodeGroup, taskId, instanceId, orderKey, sink: named, index, late: false };
}

/** Adds the request id to a result whose own id is provisional, so that `wait`, `get` and `cancel` find the run by it. */
function withRequestName(sink: ResultSink, requestId: string, nodeGroup: string): ResultSink {
  const name = { request_id: requestId, node_group: nodeGroup };
  return {
    settle: (index, result) =>
      sink.settle(index, result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY' ? { ...result, ...name } : result),
  };
}

/** Checks an encoded job. Its bytes are forwarded unchanged, including unknown fields. Throws INVALID_ARGUMENT. */
export function fromBytes(bytes: Buffer, sink: ResultSink, index: number, late = false): PendingJob {
  const isNewer = unknownField(bytes) !== undefined;
  const job = readJob(bytes, late);
  const instanceId = job.instance_id || newId();
  return {
    bytes: job.instance_id === '' ? withInstanceId(bytes, instanceId) : bytes,
    nodeGroup: job.node_group,
    taskId: job.task_id,
    instanceId,
    orderKey: orderKeyOf(job),
    sink,
    index,
    late,
    isNewer,
    // The run of a part that is only stored here would end without it.
    ...(job.parent && { noFailStore: true }),
  };
}

/** Decodes a job without checks. An unreadable one has no fields, and the tracker will refuse it. */
export function fieldsOf(bytes: Buffer): AnyJob {
  try {
    return readGivenFields(bytes);
  } catch {
    return {};
  }
}

/** Returns the group and the `limit_key` of a job as one key, or undefined if it has no `limit_key`. */
export function orderKeyOf(job: AnyJob): string | undefined {
  return job.limit_key ? keyOf(job.node_group ?? '', job.limit_key) : undefined;
}

/** Returns the ordering key of a job's entries: its group and its task. */
export function keyOf(nodeGroup: string, taskId: string): string {
  return `${nodeGroup}\n${taskId}`;
}
