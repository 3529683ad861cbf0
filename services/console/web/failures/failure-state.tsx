import type { JSX } from 'preact';
import type { FailureState } from '../../../../shared/job/run-states.ts';
import { Fact } from '../components/fact.tsx';
import { Time } from '../components/text.tsx';
import { formatCount } from '../format.ts';
import { type Cause, num, type Run } from '../state/calls.ts';
import { badStates, stateOf } from '../state/run-states.ts';
import { t } from '../texts/texts.ts';

/** Returns the state of a run's failure. */
export function failureStateOf({ failure_state: state, repaired }: Run): FailureState | undefined {
  return repaired ? 'REPAIRED' : (state?.replace('FAILURE_STATE_', '') as FailureState | undefined);
}

/** Whether a run has failed, and nobody has dealt with that yet. A part has no state of its own until it is dismissed. */
export function isOpenFailure(run: Run): boolean {
  return badStates.includes(stateOf(run)) && (failureStateOf(run) ?? 'OPEN') === 'OPEN';
}

/** Returns the number of the open failures of a cause. */
export function openCount({ open, count, repaired }: Cause): number {
  return open === undefined ? num(count) - num(repaired) : num(open);
}

/** Says what has become of the runs of a cause that are not open. */
export function SettledTags({ cause }: { cause: Cause }): JSX.Element {
  const { states, failedAgain, countOf } = t.failures;
  const [total, open] = [num(cause.count), openCount(cause)];
  const known = [
    [states.RETRYING, num(cause.retrying)],
    [states.REPAIRED, num(cause.repaired) + num(cause.succeeded_later)],
    [states.DISMISSED, num(cause.dismissed)],
  ] as const;
  const tags = known.filter(([, count]) => count > 0);
  return (
    <>
      {tags.map(([state, count]) => (
        <span key={state} class="tag">
          {count === total ? state : countOf(formatCount(count), state)}
        </span>
      ))}
      {tags.length === 0 && open === 0 && <span class="tag">{failedAgain}</span>}
    </>
  );
}

/** The facts of a run's page about the state of its failure. */
export function FailureFacts({ run }: { run: Run }): JSX.Element | null {
  const { dismissal } = run;
  const state = failureStateOf(run);
  if (state === 'REPAIRED' && !run.repaired)
    return <Fact name={t.failures.states.REPAIRED}>{t.failures.laterSuccess}</Fact>;
  if (dismissal === undefined) return null;
  return (
    <>
      <Fact name={t.failures.states.DISMISSED}>
        <Time at={num(dismissal.at)} /> {dismissal.by}
      </Fact>
      {dismissal.note && <Fact name={t.failures.note}>{dismissal.note}</Fact>}
    </>
  );
}
