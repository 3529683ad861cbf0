import { isDeepStrictEqual } from 'node:util';
import { decodeJob, readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { keyDepthOf } from '../../../../shared/workflow/passed-root.ts';
import { withoutZeroRules } from '../../../../shared/job/rules/type-rules.ts';
import { withJobs } from '../../../../shared/workflow/with-jobs.ts';
import { dataHashOf, erasedJob, isErasedJob } from './erased-job.ts';
import { hashedTaskIds } from '../../../../shared/job/names/hashed-names.ts';
import { withValidText } from '../../../../shared/job/names/valid-text.ts';

/** Whether the bytes are equal or encode equal jobs. Maps have no order on the wire. */
export function sameJob(stored: Buffer, sent: Buffer): boolean {
  if (stored.equals(sent)) return true;
  try {
    if (isErasedJob(stored))
      return (
        dataHashOf(stored).equals(dataHashOf(sent)) && isDeepStrictEqual(contentOf(stored), contentOf(erasedJob(sent)))
      );
    const ignoresKeys = mayLackKeys(stored) || mayLackKeys(sent);
    const [before, now] = [contentOf(stored, ignoresKeys), contentOf(sent, ignoresKeys)];
    // The job may have joined a task under its hash, which has ended since, or the other way round.
    const isSameTask =
      hashedTaskIds(now.task_id).includes(before.task_id) || hashedTaskIds(before.task_id).includes(now.task_id);
    return isDeepStrictEqual(before, isSameTask ? { ...now, task_id: before.task_id } : now);
  } catch {
    return false;
  }
}

/** Whether a worker of 0.25.0 may have made the job. It removes the keys of steps below a run with a key. */
function mayLackKeys(bytes: Buffer): boolean {
  return keyDepthOf(readGivenFields(bytes).root_run) === undefined;
}

/**
 * Returns a job without the fields in which the same part may differ: its known result depends on whether the earlier
 * run is still there, several parts may add it, and workers before 0.15.0 name no root run. Any job may be
 * sent again in another trace, or by a library of another release, which may mend its texts, name its original task id, set `whole_payload`, or write 0 for an unset rule.
 */
function contentOf(bytes: Buffer, ignoresKeys = false): { task_id: string; parent: object | null } {
  const {
    known_result: _result,
    root_run: _root,
    trace_parent: _trace,
    trace_state: _state,
    baggage: _baggage,
    original_task_id: _original,
    parent,
    ...content
  } = withFields(withoutZeroRules(decodeJob(withValidText(bytes))), {
    whole_payload: false,
    ...(ignoresKeys && { limit_key: '' }),
  });
  return { ...content, parent: parent && { ...parent, added_by: '' } };
}

/** Sets fields in a job and in its steps at any depth. */
function withFields<T extends Job>(job: T, fields: Job): T {
  return { ...job, ...fields, workflow: job.workflow && withJobs(job.workflow, (step) => withFields(step, fields)) };
}
