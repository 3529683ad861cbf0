import type { DecodedJob } from '../run/decoded-job.js';
import { timedOut } from '../../../shared/job/failure-output.js';
import { entryAfterFailure, type FailedTry } from '../../../shared/workflow/durable/step-ends.js';
import type { StepPolicy } from './step-options.js';
import type { Clock, Timer } from '../../../shared/time/clock.js';
import { delayOf } from '../../../shared/time/relative-time.js';
import type { JournalEntry, StepError } from '../../../shared/workflow/journal.js';
import { isError, messageOfError } from '../run/error-text.js';
import { reportStepError } from '../run/hooks.js';
import { completed } from '../run/lazy-result.js';
import { DoNotRetry, Outcome, Postpone, RetryLater } from '../run/outcome.js';
import { resultJson } from '../run/result-json.js';
import type { RunnerContext } from '../run/runner.js';
import { endingOf, returnedAfterAbort } from '../run/settle.js';
import { WatchedSignal } from './watched-signal.js';

export interface StepTry extends StepPolicy {
  name: string;
  work: (signal: AbortSignal) => unknown;
  /** Number of the tries that have failed. */
  tries: number;
  /** The idempotency key, from which the jitter follows. */
  key: string;
  clock: Clock;
}

/**
 * Calls the function of a step once, and returns its entry. Throws the reason of an abort that may have cut it short.
 *
 * @param outer the signal of the runner's context, which the function may use in place of its own
 */
export async function tryStep(context: RunnerContext, outer: WatchedSignal, step: StepTry): Promise<JournalEntry> {
  const { name } = step;
  context.signal.throwIfAborted();
  const own = new WatchedSignal(context.signal, () => name);
  let ending: unknown;
  try {
    const value = await withinTimeout(step, own);
    ending = endingOf(value);
    if (ending === undefined && value instanceof Outcome) return { name, value: value.message };
    if (ending === undefined && !own.isSeenBy(name) && !outer.isSeenBy(name)) {
      const json = resultJson(value, (text) => context.log.warn(`step ${name}: ${text}`));
      return { name, value: json === '' ? undefined : JSON.parse(json) };
    }
    if (ending === undefined) context.log.warn(`step ${name} ${returnedAfterAbort}`);
  } catch (error) {
    ending = error;
  } finally {
    own.close();
  }
  context.signal.throwIfAborted();
  const entry = entryOfFailure(context, step, ending);
  // A step that only postpones itself uses no try.
  if (entry.tries !== step.tries) {
    const error = ending instanceof Outcome ? new Error(ending.message) : ending;
    reportStepError(error, { step: name, tries: step.tries + 1, isLast: entry.until === undefined }, context);
  }
  return entry;
}

/** At the timeout the step's signal aborts, and its function is no longer awaited. */
async function withinTimeout({ work, timeoutMs, clock }: StepTry, own: WatchedSignal): Promise<unknown> {
  if (!timeoutMs) return completed(work(own.signal));
  let timer: Timer | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = clock.after(
      timeoutMs,
      () => {
        const error = new Error(`${timedOut(timeoutMs)}, the execution_timeout of the step`);
        reject(Object.assign(error, { name: 'TimeoutError', code: 'STEP_TIMEOUT', stack: error.message }));
        own.cancel(error);
      },
      { exact: true },
    );
  });
  try {
    return await Promise.race([completed(work(own.signal)), timeout]);
  } finally {
    timer?.cancel();
  }
}

function errorOf(ending: unknown, text: string): StepError {
  const { code } = (isError(ending) ? ending : {}) as { code?: unknown };
  const cause = isError(ending) && {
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
