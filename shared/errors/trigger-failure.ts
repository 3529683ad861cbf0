import { status } from '@grpc/grpc-js';
import { LtsError } from './lts-error.js';
import { reasons } from './reasons.js';

/** Statuses that do not rule out a run. A server that is unavailable now may have stored an earlier try. */
const unknownOutcomes = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED, status.INTERNAL]);

/** Returns the error of a trigger. If its run may exist, the error names it, because a new id would start a second. */
export function triggerFailure(error: unknown, instanceId: string, idArgument: string): unknown {
  if (!(error instanceof LtsError)) return error;
  const { reason, message, cause } = error;
  if (reason !== 'STALE_EPOCH' && !unknownOutcomes.has(reasons[reason].code)) return error;
  const advice = `the run may start all the same: repeat the trigger with ${idArgument}, or it may run twice`;
  return new LtsError(reason, `${message}; ${advice}`, { cause, mayBeStored: true, instanceId });
}
