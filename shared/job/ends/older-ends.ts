/*
 * The only code that takes the cause of an end from its message. Releases before 0.24.0 store and send no cause, so the
 * patterns are their texts, and frozen. Nodes of those releases also read these texts: keep writing them while such nodes
 * may be in a cluster.
 */
import { type EndCause, endCauseNames } from './end-cause.js';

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

/** A run, an attempt, a result or a refusal, from the contract or a store. */
export interface ReportedEnd {
  /** The name or the number. */
  end_cause?: string | number | null | undefined;
  message?: string | null | undefined;
  state?: string | number | undefined;
  outcome?: string | number | undefined;
}

const successes = new Set<unknown>(['SUCCEEDED', 'SUCCESS', 'INSTANCE_STATE_SUCCEEDED', 'ATTEMPT_OUTCOME_SUCCESS']);

/** Returns the cause of an end of any release. Undefined for an ordinary end, and for a cause of a later release. */
export function endCauseOf({ end_cause: given, message, state, outcome }: ReportedEnd): EndCause | undefined {
  if (successes.has(state ?? outcome)) return undefined;
  const name = typeof given === 'string' ? endCauseNames.find((each) => each === given) : endCauseNames[given ?? 0];
  if (name === 'END_CAUSE_ORDINARY') return undefined;
  if (name !== 'END_CAUSE_UNSPECIFIED') return name;
  return message ? olderTexts.find(([pattern]) => pattern.test(message))?.[1] : undefined;
}
