import type { ServiceError } from '@grpc/grpc-js';
import { mayBeStoredKey, reasonKey } from '../../../shared/errors/grpc-status.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';

/** Reasons with which a server may end a call after it has begun to store the jobs. */
const unknownOutcomeReasons = new Set([
  'INTERNAL',
  'DEADLINE_PASSED',
  'CANCELLED',
  'NO_TRACKER',
  'STORE_FAILED',
  'STALE_EPOCH',
]);

/** Texts of the gRPC library for a call that never left this process. */
const neverSentMessage = /^(No connection established|Name resolution failed)/;

/** Whether the jobs of a failed call may be stored. False only if it was never sent, or a server has refused it. */
export function mayCallHaveStored(error: unknown): boolean {
  const { metadata, details = '' } = error as Partial<ServiceError>;
  if (metadata?.get(mayBeStoredKey).length) return true;
  const reason = metadata?.get(reasonKey)[0]?.toString();
  return reason === undefined ? !neverSentMessage.test(details) : unknownOutcomeReasons.has(reason);
}

/** Whether a job with this answer may be stored although it is REJECTED. */
export function mayResultBeStored({ outcome, reason, may_be_stored }: SubmitResult__Output): boolean {
  return outcome === 'SUBMIT_OUTCOME_REJECTED' && (may_be_stored || reason === 'INTERNAL');
}
