import { LtsError } from '../errors/lts-error.ts';
import { mayRepeat, type Reason, reasons } from '../errors/reasons.ts';
import type { SubmitResult, SubmitResult__Output } from './generated/lts/v1/SubmitResult.ts';
import { newSubmitResult } from './codecs/hot-codecs.ts';

/** The wrong field of each job that this process has refused. */
const wrongFields = new WeakMap<SubmitResult, string>();

/** Makes a result with the outcome REJECTED. */
export function rejectedResult(
  instanceId: string,
  { reason, message, field }: Pick<LtsError, 'reason' | 'message'> & { field?: string | undefined },
  mayBeStored = false,
): SubmitResult__Output {
  const result: SubmitResult__Output = {
    ...newSubmitResult(),
    instance_id: instanceId,
    outcome: 'SUBMIT_OUTCOME_REJECTED',
    reason,
    message,
    code: reasons[reason].code,
    may_be_stored: mayBeStored,
    may_repeat: mayRepeat(reason),
  };
  if (field !== undefined) wrongFields.set(result, field);
  return result;
}

/** Returns the error for a job that was not accepted. `suffix` follows its message. */
export function errorOf(result: SubmitResult, suffix = ''): LtsError | undefined {
  const { outcome, reason = '', message = '', owner = '', instance_id: instanceId = '' } = result;
  if (outcome !== 'SUBMIT_OUTCOME_REJECTED' && outcome !== 'SUBMIT_OUTCOME_NOT_OWNER') return undefined;
  return new LtsError(reason in reasons ? (reason as Reason) : 'INTERNAL', `${message}${suffix}`, {
    mayBeStored: result.may_be_stored === true,
    field: wrongFields.get(result),
    ...(owner === '' ? {} : { owner }),
    ...(instanceId === '' ? {} : { instanceId }),
  });
}

/** Returns the answer for a single job, or throws its error. */
export function requireAccepted<T extends SubmitResult>(result: T, suffix = ''): T {
  const error = errorOf(result, suffix);
  if (error !== undefined) throw error;
  return result;
}
