import type { SubmitResult } from '../grpc/generated/lts/v1/SubmitResult.ts';
import type { IncomingCall } from '../grpc/handlers.ts';
import { decodeJob, isRecurring } from '../grpc/codecs/job-codec.ts';
import { auditValue } from './audit-value.ts';
import { isFromGateway, originOf } from './passed-caller.ts';

/** A submitted schedule, for the audit. */
export interface SubmittedSchedule {
  caller: string;
  address: string;
  nodeGroup: string;
  taskId: string;
  /** The job as JSON, with its instance_id, by which its version is found. */
  value: string;
}

/** Maximum number of recorded schedules per batch. Only programs submit more. */
const maxSchedulesPerBatch = 100;

/** The schedules that a call has made or replaced. A gateway reports those of its callers itself. */
export function submittedSchedules(
  call: IncomingCall,
  jobs: readonly Buffer[],
  results: readonly SubmitResult[],
): SubmittedSchedule[] {
  if (!jobs.some(isRecurring) || isFromGateway(call)) return [];
  const made = jobs.flatMap((bytes, i) => {
    const { outcome, instance_id: id } = results[i] ?? {};
    const isMade = outcome === 'SUBMIT_OUTCOME_ACCEPTED' || outcome === 'SUBMIT_OUTCOME_REPLACED';
    return isMade && isRecurring(bytes) ? [{ bytes, id }] : [];
  });
  if (made.length === 0) return [];
  const { caller, address } = originOf(call);
  return made.slice(0, maxSchedulesPerBatch).map(({ bytes, id }) => {
    const { task_id: taskId, node_group: nodeGroup, ...job } = decodeJob(bytes);
    return { caller, address, nodeGroup, taskId, value: auditValue({ ...job, instance_id: id }) };
  });
}
