/*
 * A FailStore may hold results of releases before 0.24.0, which have the cause of their end only in their message. The
 * patterns are the texts of those releases. The migrations of 0.26.0 do the same for the store of the JobTrackers.
 */
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';

const gap =
  'the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again';

/** The first match counts. */
const olderTexts: readonly (readonly [RegExp, EndCause])[] = [
  [/^timed out after \d+ ms(;|$)/, 'END_CAUSE_TIMED_OUT'],
  [/^the worker stopped during the wait for the parts; the runner had returned /, 'END_CAUSE_OUTCOME_KEPT'],
  [/^a lost or interrupted attempt may have called the hook /, 'END_CAUSE_HOOK_CUT_OFF'],
  [new RegExp(`^the runner has completed, but ${gap}`), 'END_CAUSE_COMPLETED_WITHOUT_DELETED_PARTS'],
  [/^the runner has completed, but /, 'END_CAUSE_COMPLETED_WITHOUT_PARTS'],
  [new RegExp(`^its end is unknown: ${gap}`), 'END_CAUSE_EARLIER_STEP_DELETED'],
  [/^its end is unknown: /, 'END_CAUSE_STEP_JOB_DELETED'],
  [/^skipped, because no step depends on this wait any more$/, 'END_CAUSE_WAIT_NOT_NEEDED'],
  [/^not run, because the worker is away or may not run the job$/, 'END_CAUSE_WORKER_AWAY'],
  [/the runner has completed without seeing the cancel/, 'END_CAUSE_COMPLETED_DESPITE_CANCEL'],
  [new RegExp(`${gap}; half-done parts: `), 'END_CAUSE_EARLIER_PARTS_DELETED'],
  [new RegExp(gap), 'END_CAUSE_EARLIER_RUN_DELETED'],
  [/its work runs or has run by itself, as/, 'END_CAUSE_STEP_RETRIED_ALONE'],
];

/** Returns a stored result with the cause of its end. */
export function withStoredCause(result: TaskResult): TaskResult {
  if (result.end_cause !== undefined || result.outcome === 'ATTEMPT_OUTCOME_SUCCESS') return result;
  const cause = olderTexts.find(([pattern]) => pattern.test(result.message ?? ''))?.[1];
  return cause === undefined ? result : { ...result, end_cause: cause };
}
