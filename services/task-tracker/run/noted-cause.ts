/*
 * The cause with which an attempt fails. It is noted where the library meets it, because runners may catch and reword the
 * error. The abort signal stands for its attempt.
 */
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import { earlierRunGone } from '../../../shared/job/repeats.ts';
import { DoNotRetry } from './outcome.ts';

const causes = new WeakMap<AbortSignal, EndCause>();

/** Notes the cause that the attempt reports if it fails or, for the backoff of a step, if it sleeps. */
export function noteCause(signal: AbortSignal, cause: EndCause | undefined): void {
  if (cause !== undefined) causes.set(signal, cause);
}

export function notedCause(signal: AbortSignal): EndCause | undefined {
  return causes.get(signal);
}

/** Fails a retry that comes to work whose outcome only a deleted run knew. */
export function failForDeletedRun(signal: AbortSignal): never {
  noteCause(signal, 'END_CAUSE_EARLIER_RUN_DELETED');
  throw new DoNotRetry(earlierRunGone);
}
