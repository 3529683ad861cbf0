import { capText } from '../../../shared/text/cap-text.js';
import { delayOf } from '../../../shared/time/relative-time.js';
import type { JournalEntry } from '../../../shared/workflow/journal.js';
import { isError, messageOfError } from '../run/error-text.js';
import { completed } from '../run/lazy-result.js';
import { DoNotRetry, Outcome, Postpone, RetryLater } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { endingOf } from '../run/settle.js';
import { noteReturned } from '../run/sleep-use.js';
import { watchAbort } from '../run/watch-abort.js';

export interface StepTry {
  name: string;
  work: (signal: AbortSignal) => unknown;
  /** Number of the tries that have failed. */
  tries: number;
  retries: number;
  delayMs: number;
}

/** A copy of an attempt's signal that knows whether code has seen its abort. */
export interface WatchedSignal {
  signal: AbortSignal;
  isSeen: boolean;
  close: () => void;
}

const maxErrorBytes = 1_000;

export function watched(source: AbortSignal): WatchedSignal {
  const controller = new AbortController();
  const abort = (): void => {
    watchAbort(controller.signal, () => (copy.isSeen = true));
    controller.abort(source.reason);
  };
  const copy = { signal: controller.signal, isSeen: false, close: () => source.removeEventListener('abort', abort) };
  source.addEventListener('abort', abort);
  return copy;
}

/**
 * Calls the function of a step once, and returns its entry. Throws the reason of an abort that may have cut it short.
 *
 * @param outer the signal of the runner's context, which the function may use in place of its own
 */
export async function tryStep(context: RunnerContext, outer: WatchedSignal, step: StepTry): Promise<JournalEntry> {
  const { name } = step;
  context.signal.throwIfAborted();
  const own = watched(context.signal);
  let ending: unknown;
  try {
    const value = await completed(step.work(own.signal));
    if (value instanceof Outcome) noteReturned(value);
    ending = endingOf(value);
    if (ending === undefined && value instanceof Outcome) return { name, value: value.message };
    if (ending === undefined && !own.isSeen && !outer.isSeen) return { name, value };
  } catch (error) {
    ending = error;
  } finally {
    own.close();
  }
  context.signal.throwIfAborted();
  return entryOfFailure(context, step, ending);
}

function entryOfFailure({ now, log }: RunnerContext, step: StepTry, ending: unknown): JournalEntry {
  const { name, retries, delayMs } = step;
  const outcome = ending instanceof Outcome ? ending : undefined;
  const isPostponed = ending instanceof Postpone || outcome?.outcome === 'ATTEMPT_OUTCOME_SLEEPS';
  const text = outcome?.message ?? messageOfError(ending);
  if (!isPostponed) log.warn(`step ${name}: ${text}`);
  const { code } = (isError(ending) ? ending : {}) as { code?: unknown };
  const error = {
    message: capText(text.replaceAll(/\n +at .*/g, ''), maxErrorBytes).text,
    ...((typeof code === 'string' || Number.isFinite(code)) && { code: code as string | number }),
  };
  const tries = step.tries + (isPostponed ? 0 : 1);
  if (ending instanceof DoNotRetry || outcome?.outcome === 'ATTEMPT_OUTCOME_FAILED' || tries > retries)
    return { name, error, tries };
  const at = ending instanceof Postpone || ending instanceof RetryLater ? ending.at : outcome?.retryAt;
  const afterMs = at ? (delayOf(ending as object, at) ?? at - now()) : delayMs;
  return { name, error, tries, until: now() + afterMs };
}
