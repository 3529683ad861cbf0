import type { DecodedJob } from '../run/decoded-job.ts';
import { timedOut } from '../../../shared/job/failure-output.ts';
import { entryAfterFailure, type FailedTry } from '../../../shared/workflow/durable/step-ends.ts';
import type { StepPolicy } from './step-options.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { delayOf } from '../../../shared/time/relative-time.ts';
import type { JournalEntry, StepError } from '../../../shared/workflow/journal.ts';
import type { TryFeed } from '../feed/try-feed.ts';
import { isError, messageOfError } from '../run/error-text.ts';
import { reportStepError } from '../run/hooks.ts';
import type { JobContext } from '../run/job-context.ts';
import { completed } from '../run/lazy-result.ts';
import { DoNotRetry, Outcome, Postpone, RetryLater } from '../run/outcome.ts';
import type { RunnerContext } from '../run/runner.ts';
import { endingOf } from '../run/settle.ts';
import { minStopWaitMs } from '../session/stopping-runs.ts';
import { storedResult } from './step-values.ts';
import type { StepContext } from './types.ts';

/** Maximum size of the further fields of an error, as JSON. */
const maxFieldBytes = 2_048;

export interface StepTry extends StepPolicy {
  name: string;
  work: (step: StepContext) => unknown;
  isMarkedDone: () => boolean;
  /** Number of the tries that have failed. */
  tries: number;
  /** The idempotency key, from which the jitter follows. */
  key: string;
  clock: Clock;
  feed: TryFeed;
}

/** How the work of a try has ended. `timeout` is set if that was too late. */
type WorkEnd = ({ value: unknown } | { error: unknown }) & { timeout?: Error };

/**
 * Calls the function of a step once, and returns its entry. Throws the reason of an abort that may have cut it short, and
 * DoNotRetry if it goes on long after its timeout.
 */
export async function tryStep(context: JobContext, step: StepTry): Promise<JournalEntry> {
  const { name, key } = step;
  context.signal.throwIfAborted();
  const own = new AbortController();
  let hasReadSignal = false;
  const given: StepContext = {
    key,
    emit: step.feed.emit,
    get signal() {
      hasReadSignal = true;
      return own.signal;
    },
  };
  const passAbort = (): void => own.abort(context.signal.reason);
  context.signal.addEventListener('abort', passAbort);
  const end = await endOfWork(step, given, own, context.stopWaitMs).finally(() =>
    context.signal.removeEventListener('abort', passAbort),
  );
  const mayBeCutShort = end.timeout !== undefined || (context.signal.aborted && (hasReadSignal || context.canSeeAbort));
  const flushed = step.feed.end();
  if (flushed) await flushed;
  const ownEnding = 'error' in end ? end.error : (endingOf(end.value) ?? step.feed.unseenRefusal);
  if ('value' in end && ownEnding === undefined && (!mayBeCutShort || step.isMarkedDone()))
    return { name, ...storedResult(end.value instanceof Outcome ? end.value.message : end.value) };
  const ending = end.timeout ?? ownEnding;
  context.signal.throwIfAborted();
  const entry = entryOfFailure(context, step, ending);
  // A step that only postpones itself uses no try.
  if (entry.tries !== step.tries) {
    const error = ending instanceof Outcome ? new Error(ending.message) : ending;
    reportStepError(error, { step: name, tries: step.tries + 1, isLast: entry.until === undefined }, context);
  }
  return entry;
}

/** At the timeout the step's signal aborts. Its work is still awaited, so that no next try or `catch` overtakes it. */
async function endOfWork(
  step: StepTry,
  given: StepContext,
  own: AbortController,
  stopWaitMs?: number,
): Promise<WorkEnd> {
  const { name, work, timeoutMs, clock } = step;
  const ended = new Promise((resolve) => resolve(completed(work(given)))).then(
    (value) => ({ value }),
    (error: unknown) => ({ error }),
  );
  if (!timeoutMs) return ended;
  const { promise: givenUp, reject } = Promise.withResolvers<never>();
  let timeout: Error | undefined;
  const onTimeout = (): void => {
    timeout = new Error(`${timedOut(timeoutMs)}, the execution_timeout of the step`);
    own.abort(Object.assign(timeout, { name: 'TimeoutError', code: 'STEP_TIMEOUT', stack: timeout.message }));
    const waitMs = stopWaitMs ?? Math.max(timeoutMs, minStopWaitMs);
    const text = `step ${name} still runs ${waitMs} ms after its timeout, so its outcome is unknown; pass its signal on`;
    timer = clock.after(waitMs, () => reject(new DoNotRetry(text)), { exact: true });
  };
  let timer: Timer = clock.after(timeoutMs, onTimeout, { exact: true });
  try {
    return { ...(await Promise.race([ended, givenUp])), ...(timeout && { timeout }) };
  } finally {
    timer.cancel();
  }
}

function errorOf(ending: unknown, text: string): StepError {
  const { code } = (isError(ending) ? ending : {}) as { code?: unknown };
  const cause = isError(ending) && {
    ...simpleFieldsOf(ending),
    name: String(ending.name),
    message: String(ending.message),
    stack: String(ending.stack),
  };
  return {
    message: text.replaceAll(/\n +at .*/g, ''),
    ...((typeof code === 'string' || Number.isFinite(code)) && { code: code as string | number }),
    ...(cause && { cause }),
  };
}

/** Returns the own fields of an error that fit. Nested ones are left out, because they may hold credentials. */
function simpleFieldsOf(error: Error): Record<string, unknown> {
  let room = maxFieldBytes;
  const fields = Object.entries(Object.getOwnPropertyDescriptors(error)).flatMap(([name, { value, enumerable }]) => {
    const isSimple = value === null || ['string', 'boolean'].includes(typeof value) || Number.isFinite(value);
    if (!enumerable || !isSimple || ['name', 'message', 'stack'].includes(name)) return [];
    const bytes = Buffer.byteLength(JSON.stringify([name, value]));
    if (bytes > room) return [];
    room -= bytes;
    return [[name, value as unknown] as const];
  });
  return Object.fromEntries(fields);
}

function wishOf(ending: unknown): FailedTry['wish'] {
  const outcome = ending instanceof Outcome ? ending.outcome : undefined;
  if (ending instanceof Postpone || outcome === 'ATTEMPT_OUTCOME_SLEEPS') return 'postponed';
  if (ending instanceof DoNotRetry || outcome === 'ATTEMPT_OUTCOME_FAILED') return 'none';
  return ending instanceof RetryLater ? 'later' : 'retry';
}

function entryOfFailure({ now, log, job }: RunnerContext, step: StepTry, ending: unknown): JournalEntry {
  const outcome = ending instanceof Outcome ? ending : undefined;
  const [wish, text] = [wishOf(ending), outcome?.message ?? messageOfError(ending)];
  if (wish !== 'postponed') log.warn(`step ${step.name}: ${text}`);
  const at = ending instanceof Postpone || ending instanceof RetryLater ? ending.at : outcome?.retryAt;
  const delayMs = at ? (delayOf(ending as object, at) ?? at - now()) : undefined;
  return entryAfterFailure({ ...step, error: errorOf(ending, text), wish, delayMs }, (job as DecodedJob).fields, now());
}
