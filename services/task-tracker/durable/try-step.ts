import { capText } from '../../../shared/text/cap-text.js';
import { delayOf } from '../../../shared/time/relative-time.js';
import type { JournalEntry } from '../../../shared/workflow/journal.js';
import { isError, messageOfError } from '../run/error-text.js';
import { completed } from '../run/lazy-result.js';
import { DoNotRetry, Outcome, Postpone, RetryLater } from '../run/outcome.js';
import { resultJson } from '../run/result-json.js';
import type { RunnerContext } from '../run/runner.js';
import { endingOf, returnedAfterAbort } from '../run/settle.js';
import { WatchedSignal } from './watched-signal.js';

export interface StepTry {
  name: string;
  work: (signal: AbortSignal) => unknown;
  /** Number of the tries that have failed. */
  tries: number;
  retries: number;
  delayMs: number;
}

const maxErrorBytes = 1_000;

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
    const value = await completed(step.work(own.signal));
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
  const isLater = ending instanceof RetryLater || outcome?.outcome === 'ATTEMPT_OUTCOME_LATER';
  return { name, error, tries, until: now() + afterMs, ...(isLater && { isLater }) };
}
