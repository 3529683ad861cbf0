/** Builds the owed result of a run from memory, so that it need not be read back from the store. */
import { isLarge } from '../../../../shared/text/result-size.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import type { Execution } from '../queue/owned-groups.ts';
import type { FeedbackRow } from '../../store/log-and-feedback-rows.ts';
import type { Finish } from '../../store/transitions.ts';

/** Returns the task of a job whose result can be built from memory: no part, and no run of a schedule. */
export function resultTaskOf(bytes: Buffer): string | undefined {
  try {
    const job = decodeJob(bytes);
    return job.need_feedback && !job.parent && !isSchedule(job) ? job.task_id : undefined;
  } catch {
    // A damaged job fails on its worker, and its result is read from the store.
    return undefined;
  }
}

/** Returns the row that the commit of this end has stored, without its place in the queue. Undefined if it is not known, or too large to keep. */
export function freshResult(
  { id, type, nodeGroup, attempt, resultTask: taskId }: Execution,
  { next, at: endedAt, end: { outcome, message } }: Pick<Finish, 'next' | 'at' | 'end'>,
  submitNodeGroup: string,
): FeedbackRow | undefined {
  if (taskId === undefined || !('state' in next) || isLarge(message)) return undefined;
  return {
    seq: 0,
    id,
    taskId,
    type,
    nodeGroup,
    submitNodeGroup,
    scheduledAt: 0,
    state: next.state,
    outcome,
    message,
    attempt,
    endedAt,
    deliveries: 0,
    dead: false,
    nextAt: 0,
    lastError: '',
  };
}
