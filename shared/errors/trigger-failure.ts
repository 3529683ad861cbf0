import { status } from '@grpc/grpc-js';
import { LtsError } from './lts-error.ts';
import { reasons } from './reasons.ts';

/** Statuses that do not rule out a run. A server that is unavailable now may have stored an earlier try. */
const unknownOutcomes = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED, status.INTERNAL]);

function mayHaveStartedRuns(error: unknown): error is LtsError {
  return (
    error instanceof LtsError && (error.reason === 'STALE_EPOCH' || unknownOutcomes.has(reasons[error.reason].code))
  );
}

/** Returns the error of a backfill, with advice if its runs may exist. */
export function backfillFailure(error: unknown): unknown {
  if (!mayHaveStartedRuns(error)) return error;
  const advice = 'its runs may start all the same; repeating the backfill is safe only without --again';
  return new LtsError(error.reason, `${error.message}; ${advice}`, { cause: error.cause });
}

/** Returns the error of a trigger. If its run may exist, the error names it, because a new id would start a second. */
export function triggerFailure(error: unknown, instanceId: string, idArgument: string): unknown {
  if (!mayHaveStartedRuns(error)) return error;
  const { reason, message, cause } = error;
  const advice = `the run may start all the same: repeat the trigger with ${idArgument}, or it may run twice`;
  return new LtsError(reason, `${message}; ${advice}`, { cause, mayBeStored: true, instanceId });
}
