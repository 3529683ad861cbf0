import type { EndCause } from '../job/ends/end-cause.ts';

/**
 * Start of the message of an interrupted attempt that keeps the outcome of its runner. One line of JSON follows, and then
 * the result as it is, so that a truncation cuts only that.
 */
export const keptEndingPrefix = 'the worker stopped during the wait for the parts; the runner had returned ';

/** Returns the message that a run with a kept outcome shows or ends with. It is plain text; attempts keep the JSON. */
export function finalMessage(message: string): string {
  const [line = '', ...result] = message.split('\n');
  const outcome = /"ATTEMPT_OUTCOME_(\w+)"/.exec(line)?.[1] ?? '';
  const text = result.join('\n');
  return `the worker stopped during the wait for the parts, after the runner had returned ${outcome}${text && ': '}${text}`;
}

/** An attempt of the contract or of the store, whose outcomes differ by a prefix. */
interface AnyAttempt {
  attempt: number;
  outcome: string | undefined;
  endCause?: EndCause | undefined;
}

/** Finds the earlier attempt with whose outcome the current one only waits for the parts, without calling the runner. */
export function findKeptEnding<A extends AnyAttempt>(current: number, attempts: readonly A[]): A | undefined {
  const last = attempts.findLast(
    ({ attempt, outcome = '', endCause }) =>
      attempt < current &&
      (outcome.endsWith('INTERRUPTED') ? endCause === 'END_CAUSE_OUTCOME_KEPT' : !outcome.endsWith('LOST')),
  );
  return last?.outcome?.endsWith('INTERRUPTED') ? last : undefined;
}
