import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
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
    const [before, now] = [contentOf(stored), contentOf(sent)];
    // The job may have joined a task under its hash, which has ended since, or the other way round.
    const isSameTask =
      hashedTaskIds(now.task_id).includes(before.task_id) || hashedTaskIds(before.task_id).includes(now.task_id);
    return isDeepStrictEqual(before, isSameTask ? { ...now, task_id: before.task_id } : now);
  } catch {
    return false;
  }
}

/**
 * Returns a job without the fields in which the same part may differ: its known result depends on whether the earlier
 * run is still there, several parts may add it, and workers before 0.15.0 name no root run. Any job may be
 * sent again in another trace, or by a library of another release, which may mend its texts, name its original task id, or set `whole_payload`.
 */
function contentOf(bytes: Buffer): { task_id: string; parent: object | null } {
  const {
    known_result: _result,
    root_run: _root,
    trace_parent: _trace,
    trace_state: _state,
    original_task_id: _original,
    parent,
    ...content
  } = withoutWholePayload(decodeJob(withValidText(bytes)));
  return { ...content, parent: parent && { ...parent, added_by: '' } };
}

function withoutWholePayload<T extends Job>(job: T): T {
  return { ...job, whole_payload: false, workflow: job.workflow && withJobs(job.workflow, withoutWholePayload) };
}
