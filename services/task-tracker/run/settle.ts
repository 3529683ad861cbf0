import type { AttemptOutcome__Output } from '../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import { completedDespiteCancel } from '../../../shared/job/failure-output.ts';
import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { capResult, maxTextBytes } from '../../../shared/text/cap-text.ts';
import { maxCarriedBytes } from '../../../shared/text/result-size.ts';
import { delayOf } from '../../../shared/time/relative-time.ts';
import { DoNotRetry, NotStarted, Outcome, Postpone, RetryLater } from './outcome.ts';
import type { Run } from './run.ts';
import { isError, messageOfError } from './error-text.ts';
import { toPlain } from './json-text.ts';
import { messageOfValue } from './value-text.ts';
import { UnreadablePayload } from './unreadable-payload.ts';

const doneAdvice = 'the runner has returned after an abort; if its work is complete, call markDone() before';

/** The types whose result is the output of another program. It is cut like an error. */
const outputTypes: ReadonlySet<string> = new Set([builtInTypes.script, builtInTypes.web_call, builtInTypes.grpc_call]);

/** Sets the outcome from the runner's return value. */
export function settleReturned(run: Run, value: unknown): void {
  // The runner's own thread has already set the outcome.
  if (run.outcome !== 'ATTEMPT_OUTCOME_UNSPECIFIED') return;
  settleValue(run, value);
  if (run.aborted !== 'cancelled' || isCompletedPart(run)) return;
  if (run.isMarkedDone && isSuccess(run)) return;
  const isCompleted = isCompletedPeriod(run);
  const message = [isCompleted ? completedDespiteCancel : '', messageOfValue(value)].filter(Boolean).join(': ');
  settle(run, 'ATTEMPT_OUTCOME_CANCELLED', message);
  if (isCompleted) run.endCause = 'END_CAUSE_COMPLETED_DESPITE_CANCEL';
}

const isSuccess = ({ outcome }: Run): boolean => outcome === 'ATTEMPT_OUTCOME_SUCCESS';

/** Whether a run has done its data period in spite of a cancel. A backfill must not repeat that. */
function isCompletedPeriod(run: Run): boolean {
  return isSuccess(run) && !run.mayBeCutShort && Boolean(run.job.fields.data_period);
}

/** Whether a step, shard or part has done its work in spite of a cancel. A retry of its run must not repeat that. */
function isCompletedPart(run: Run): boolean {
  // A script may exit with 0 when it is told to stop.
  return isSuccess(run) && !run.mayBeCutShort && Boolean(run.job.fields.parent ?? run.job.fields.root_run);
}

function settleValue(run: Run, value: unknown): void {
  // A returned error counts as a thrown one.
  if (isError(value)) return settleThrown(run, value);
  // Built-in runners return an Outcome only for work that is complete.
  const isBuiltIn = run.mayBeCutShort && run.job.type.startsWith('lts.');
  const isDoubtful = run.mayBeCutShort && !isBuiltIn;
  if (value instanceof Outcome && !(isDoubtful && value.outcome === 'ATTEMPT_OUTCOME_SUCCESS'))
    return settleUntil(run, value.outcome, value, value.retryAt);
  const message = value instanceof Outcome ? value.message : messageOfValue(value);
  if (run.mayBeCutShort)
    return settle(
      run,
      'ATTEMPT_OUTCOME_INTERRUPTED',
      [isBuiltIn ? '' : doneAdvice, message].filter(Boolean).join('\n'),
    );
  const slip = passedOver(message, value);
  if (slip !== undefined) settle(run, 'ATTEMPT_OUTCOME_FAILED', slip);
  else if (value === undefined) run.outcome = 'ATTEMPT_OUTCOME_SUCCESS';
  else settle(run, 'ATTEMPT_OUTCOME_SUCCESS', message);
}

/** Returns the outcome or error with which the return value of a `before` hook ends its attempt, if it does. */
export function endingOf(value: unknown): Outcome | Error | undefined {
  if (isError(value)) return value;
  if (value instanceof Outcome) return value.outcome === 'ATTEMPT_OUTCOME_SUCCESS' ? undefined : value;
  const slip = passedOver(messageOfValue(value), value);
  return slip === undefined ? undefined : Outcome.failed(slip);
}

/** Returns the error of a plain result that hides a sleep or a failure. `text` is its message. */
function passedOver(text: string, value: unknown): string | undefined {
  if (!text.includes('"ATTEMPT_OUTCOME_') && !text.includes('"Postpone"')) return undefined;
  let inner: Outcome | Postpone | undefined;
  JSON.stringify(value, (name, member: unknown) => {
    if (member instanceof Postpone || (member instanceof Outcome && member.outcome !== 'ATTEMPT_OUTCOME_SUCCESS'))
      inner ??= member;
    return toPlain(name, member);
  });
  return (
    inner && `the result contains an Outcome that is no success, or a Postpone; return it by itself: ${inner.message}`
  );
}

/** Sets the outcome from the runner's error. */
export function settleThrown(run: Run, error: unknown): void {
  if (run.aborted === 'cancelled') return settle(run, 'ATTEMPT_OUTCOME_CANCELLED', messageOfError(error));
  if (error instanceof UnreadablePayload) {
    const paths = error.unknownMembers.join('\n');
    settle(run, 'ATTEMPT_OUTCOME_FAILED', paths || messageOfError(error));
    run.endCause = paths ? 'END_CAUSE_UNKNOWN_MEMBERS' : 'END_CAUSE_UNREADABLE_PAYLOAD';
    return;
  }
  if (error instanceof DoNotRetry) return settle(run, 'ATTEMPT_OUTCOME_FAILED', messageOfError(error));
  if (error instanceof RetryLater) return settleUntil(run, 'ATTEMPT_OUTCOME_LATER', error, error.at);
  if (error instanceof Postpone) return settleUntil(run, 'ATTEMPT_OUTCOME_SLEEPS', error, error.at);
  if (error instanceof NotStarted) {
    run.abort('shutdown');
    run.startedAt = 0;
    return settle(run, 'ATTEMPT_OUTCOME_INTERRUPTED', error.message);
  }
  // The worker stopped the run, which is not the job's fault, so no retry is used.
  if (run.aborted === 'shutdown' || run.aborted === 'lost')
    return settle(run, 'ATTEMPT_OUTCOME_INTERRUPTED', messageOfError(error));
  settle(run, 'ATTEMPT_OUTCOME_EXCEPTION', messageOfError(error));
}

function settle(run: Run, outcome: AttemptOutcome__Output, message: string, retryAt = 0): void {
  const isOutput = outputTypes.has(run.job.type);
  const { text, truncated } = capResult(
    message,
    outcome === 'ATTEMPT_OUTCOME_SUCCESS' && !isOutput ? maxCarriedBytes : maxTextBytes,
  );
  run.settle({ outcome, message: text, truncated, retryAt });
}

function settleUntil(run: Run, outcome: AttemptOutcome__Output, given: Outcome | Error, at: number): void {
  // A runner may answer any error with a later try, and so also the abort. That must not use up its retries.
  if (
    outcome === 'ATTEMPT_OUTCOME_LATER' &&
    run.mayBeCutShort &&
    run.job.fields.on_worker_loss !== 'ON_WORKER_LOSS_FAIL'
  )
    return settle(run, 'ATTEMPT_OUTCOME_INTERRUPTED', given.message);
  settle(run, outcome, given.message, at);
  run.retryDelayMs = delayOf(given, at);
}
