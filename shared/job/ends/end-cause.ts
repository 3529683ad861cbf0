import type { EndCause__Output } from '../../grpc/generated/lts/v1/EndCause.ts';

/** Why a run or an attempt has ended. In code, an ordinary end has none. */
export type EndCause = Exclude<EndCause__Output, 'END_CAUSE_UNSPECIFIED' | 'END_CAUSE_ORDINARY'>;

/** The values of the contract's enum by their numbers, which the stores use too. */
export const endCauseNames: readonly EndCause__Output[] = [
  'END_CAUSE_UNSPECIFIED',
  'END_CAUSE_ORDINARY',
  'END_CAUSE_TIMED_OUT',
  'END_CAUSE_COMPLETED_DESPITE_CANCEL',
  'END_CAUSE_OUTCOME_KEPT',
  'END_CAUSE_HOOK_CUT_OFF',
  'END_CAUSE_EARLIER_RUN_DELETED',
  'END_CAUSE_EARLIER_PARTS_DELETED',
  'END_CAUSE_EARLIER_STEP_DELETED',
  'END_CAUSE_COMPLETED_WITHOUT_PARTS',
  'END_CAUSE_COMPLETED_WITHOUT_DELETED_PARTS',
  'END_CAUSE_STEP_JOB_DELETED',
  'END_CAUSE_STEP_RETRIED_ALONE',
  'END_CAUSE_WAIT_NOT_NEEDED',
  'END_CAUSE_WORKER_AWAY',
  'END_CAUSE_UNREADABLE_PAYLOAD',
  'END_CAUSE_STEP_BACKOFF',
  'END_CAUSE_UNDONE',
  'END_CAUSE_RESULT_TOO_LARGE',
  'END_CAUSE_UNKNOWN_MEMBERS',
];

/** A run, an attempt, a result or a refusal, from the contract or a store. */
export interface ReportedEnd {
  /** The name or the number. */
  end_cause?: string | number | null | undefined;
  state?: string | number | undefined;
  outcome?: string | number | undefined;
}

const successes = new Set<unknown>(['SUCCEEDED', 'SUCCESS', 'INSTANCE_STATE_SUCCEEDED', 'ATTEMPT_OUTCOME_SUCCESS']);

/** Returns the cause of an end. Undefined for an ordinary end, and for a cause of a later release. */
export function endCauseOf({ end_cause: given, state, outcome }: ReportedEnd): EndCause | undefined {
  if (successes.has(state ?? outcome)) return undefined;
  const name = typeof given === 'string' ? endCauseNames.find((each) => each === given) : endCauseNames[given ?? 0];
  return name === 'END_CAUSE_ORDINARY' || name === 'END_CAUSE_UNSPECIFIED' ? undefined : name;
}

/** Whether a retry has failed for a deleted run. It is retried only by force, so later runs do not fail for that gap again. */
export function isForDeletedRun(cause: EndCause | undefined): boolean {
  return (
    cause === 'END_CAUSE_EARLIER_RUN_DELETED' || cause === 'END_CAUSE_EARLIER_STEP_DELETED' || lacksDeletedParts(cause)
  );
}

/** Whether a retry has failed because it left out half-done parts of a deleted run. */
export function lacksDeletedParts(cause: EndCause | undefined): boolean {
  return cause === 'END_CAUSE_EARLIER_PARTS_DELETED' || cause === 'END_CAUSE_COMPLETED_WITHOUT_DELETED_PARTS';
}

/** Whether the tracker has turned the success of a runner into a failure, because it left out parts. */
export function isCompletedWithoutParts(cause: EndCause | undefined): boolean {
  return cause === 'END_CAUSE_COMPLETED_WITHOUT_PARTS' || cause === 'END_CAUSE_COMPLETED_WITHOUT_DELETED_PARTS';
}

/** Whether a step counts as failed, although its work may have succeeded. */
export function isUnknownEnd(cause: EndCause | undefined): boolean {
  return cause === 'END_CAUSE_STEP_JOB_DELETED' || cause === 'END_CAUSE_EARLIER_STEP_DELETED';
}

/** Returns the message of an attempt with the cause UNKNOWN_MEMBERS. */
export function unknownMembersMessage(paths: readonly string[]): string {
  return `the worker has not run the job, because its type lacks ${paths.join(', ')}`;
}
