/*
 * A runner may return before its parts end. If its worker stops or has no tracker for the grace time, the message of
 * the interrupted attempt keeps the returned outcome, and the next attempt only waits. A second call would repeat the
 * runner's work, or skip its sleep.
 * An at-most-once run gets that message with its task, so that no failed read can lead to a second call.
 */
import { findKeptEnding, keptEndingPrefix } from '../../../shared/workflow/kept-ending.ts';
import { attemptsOf } from '../parts/find-instance.ts';
import type { JobContext } from './job-context.ts';
import { Outcome, RetryLater, type RetryWhen } from './outcome.ts';
import type { Run } from './run.ts';

interface Ending {
  outcome: Run['outcome'];
  retryAt: number;
  delayMs: number | undefined;
  /** Numbers of the signals and the failed parts that the runner has seen. */
  signals: number;
  failures: number;
}

const outcomes: Partial<Record<Run['outcome'], (message: string, when?: RetryWhen) => Outcome | RetryLater>> = {
  ATTEMPT_OUTCOME_SUCCESS: (message) => Outcome.success(message),
  ATTEMPT_OUTCOME_FAILED: (message) => Outcome.failed(message),
  ATTEMPT_OUTCOME_LATER: (message, when) => new RetryLater(when, message),
  ATTEMPT_OUTCOME_SLEEPS: (message, when) => Outcome.sleep(when, message),
};

/** Turns the outcome of a run into an interruption that keeps it. */
export function keepEnding(run: Run): void {
  const { outcome, message, retryAt, retryDelayMs: delayMs, facts, parts } = run;
  if (outcomes[outcome] === undefined) return;
  const signals = Object.keys(facts.state?.signals ?? {}).length;
  const ending: Ending = { outcome, retryAt, delayMs, signals, failures: parts?.seenFailures ?? 0 };
  run.settle({
    outcome: 'ATTEMPT_OUTCOME_INTERRUPTED',
    message: `${keptEndingPrefix}${JSON.stringify(ending)}\n${message}`,
    endCause: 'END_CAUSE_OUTCOME_KEPT',
    truncated: false,
    retryAt: 0,
  });
}

/** Returns the outcome that an earlier attempt has kept. Undefined if the runner must be called. */
export async function keptEnding(context: JobContext): Promise<Outcome | RetryLater | undefined> {
  const attempts = await attemptsOf(context.calls, context.signal, context.instanceId);
  const kept = findKeptEnding(context.attempt, attempts);
  return kept && resumeEnding(context, kept.message);
}

/** Returns the outcome that a message keeps, and lets the attempt wait for the parts. Throws if it is malformed. */
export function resumeEnding(context: JobContext, message: string): Outcome | RetryLater {
  const kept = message.slice(keptEndingPrefix.length);
  const lineEnd = kept.indexOf('\n');
  const { outcome, retryAt, delayMs, signals, failures } = JSON.parse(kept.slice(0, lineEnd)) as Ending;
  // The tracker ends a sleep only for signals that come after the start of its attempt.
  const isWoken = outcome === 'ATTEMPT_OUTCOME_SLEEPS' && Object.keys(context.signals).length > signals;
  context.parts.inherit(failures);
  const when = (context.clock.test && delayMs) ?? (retryAt === 0 ? undefined : new Date(retryAt));
  const make = outcomes[outcome];
  if (make === undefined) throw new Error(`an earlier attempt has kept the unknown outcome ${outcome}`);
  return make(kept.slice(lineEnd + 1), isWoken ? 0 : when);
}
