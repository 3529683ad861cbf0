import { messageOf } from '../../../shared/errors/lts-error.ts';
import { isError } from './error-text.ts';
import { unwatched } from './job-context.ts';
import { NotStarted, Postpone, RetryLater } from './outcome.ts';
import type { RunAborted, RunnerContext } from './runner.ts';
import { UnreadablePayload } from './unreadable-payload.ts';

/** Returns the hook that passes the errors of failed attempts to `onError`. */
export function reportingErrors(
  onError: (error: unknown, context: RunnerContext) => unknown,
): (context: RunnerContext, next: () => Promise<unknown>) => Promise<void> {
  const report = (error: unknown, context: RunnerContext): void => {
    if (!isFailure(error, context)) return;
    Promise.try(onError, error, context).catch((thrown: unknown) =>
      context.log.warn(`the hook onError has failed: ${messageOf(thrown)}`),
    );
  };
  // It returns nothing, so the runner's outcome stays.
  return (context, next) =>
    next().then(
      (result) => (isError(result) ? report(result, context) : undefined),
      (error: unknown) => report(error, context),
    );
}

function isFailure(error: unknown, context: RunnerContext): boolean {
  const { aborted, reason } = unwatched(context).signal as { aborted: boolean; reason?: RunAborted };
  if (aborted) return reason?.why === 'timeout';
  // Such a job waits for a newer worker.
  if (error instanceof UnreadablePayload) return error.unknownMembers.length === 0;
  if (error instanceof RetryLater) return context.retryTimes >= context.job.maxRetryTimes;
  return !(error instanceof Postpone || error instanceof NotStarted);
}
