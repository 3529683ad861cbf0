import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { RefusedWork } from '../history/refused-work.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { rejectedResult } from '../../../../shared/grpc/submit-refusal.ts';
import { CommitFailed } from '../../store/commit-failed.ts';
import type { EnrollOutcome } from '../../store/schedule-store.ts';
import type { AdmitOutcome } from '../../store/transitions.ts';
import { forgottenId } from './check-id.ts';

/** Sends the answer for one job of a batch. It is called exactly once. */
export type Reply = (result: SubmitResult) => void;

/** Makes the answer for a job that was not accepted. */
export function refusal(id: string, error: LtsError): SubmitResult {
  const shown = error.reason === 'INTERNAL' ? 'internal error; see the log of the tracker' : error.message;
  const mayBeStored = error instanceof CommitFailed ? !error.rolledBack : error.reason === 'INTERNAL';
  const result = rejectedResult(id, { reason: error.reason, message: shown, field: error.field }, mayBeStored);
  if (error instanceof RefusedWork) result.end_cause = error.endCause;
  return error.reason === 'NOT_OWNER'
    ? { ...result, outcome: 'SUBMIT_OUTCOME_NOT_OWNER', owner: error.owner ?? '' }
    : result;
}

/** Returns a function that adds warnings to the answer, unless the job is refused. */
export function withWarnings(warnings: readonly string[], settle: (result: SubmitResult) => void): typeof settle {
  if (warnings.length === 0) return settle;
  return (result) =>
    settle(result.reason ? result : { ...result, message: [result.message || [], warnings].flat().join('; ') });
}

/** Makes the answer for a job that reached the store. */
export function toResult(id: string, outcome: AdmitOutcome | Exclude<EnrollOutcome, { result: 'owes' }>): SubmitResult {
  switch (outcome.result) {
    case 'accepted':
      return { instance_id: id, outcome: 'SUBMIT_OUTCOME_ACCEPTED' };
    case 'replaced':
      return { instance_id: id, outcome: 'SUBMIT_OUTCOME_REPLACED', existing_instance_id: outcome.existingId };
    case 'duplicate':
      return { instance_id: id, outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED', existing_instance_id: outcome.existingId };
    case 'again':
      return toFirstAnswer(id, outcome.first, outcome.existingId);
    case 'conflict':
      return refusal(
        id,
        new LtsError(
          'INSTANCE_ID_CONFLICT',
          `instance_id ${id} was sent before with other content; use a new id for a different job`,
        ),
      );
    case 'forgotten':
      return refusal(id, forgottenId(id));
    case 'refused':
      return refusal(id, new LtsError('INVALID_ARGUMENT', `the store refused the job: ${outcome.message}`));
  }
}

export function toFirstAnswer(
  id: string,
  first: 'accepted' | 'replaced' | 'duplicate',
  existing: string,
): SubmitResult {
  if (first === 'accepted') return { instance_id: id, outcome: 'SUBMIT_OUTCOME_ACCEPTED' };
  const outcome = first === 'replaced' ? 'SUBMIT_OUTCOME_REPLACED' : 'SUBMIT_OUTCOME_DUPLICATE_IGNORED';
  return { instance_id: id, outcome, existing_instance_id: existing };
}
