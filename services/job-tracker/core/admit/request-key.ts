/** The hashes of a `RequestKey`. They are stored, so they must not change. */
import { createHash } from 'node:crypto';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { idFromBytes, isUuid } from '../../../../shared/ids.ts';

export function requestKeyOf(nodeGroup: string, requestId: string): string {
  return idFromBytes(createHash('sha256').update(`${nodeGroup}\n${requestId}`).digest());
}

/** Leaves out what differs in an honest resend: times, traces, and a task id that a library or server has generated. */
export function contentHashOf(job: Job__Output, taskId: string = job.task_id): number {
  const params = Object.entries(job.ext_params).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const fields = [isUuid(taskId) ? '' : taskId, job.cron_expression, job.repeat_interval, params];
  return createHash('sha256').update(JSON.stringify(fields)).update(Buffer.from(job.payload)).digest().readInt32BE();
}
