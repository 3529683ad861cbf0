import type { ComponentChildren, JSX } from 'preact';
import { failureStateOf } from '../failures/failure-state.tsx';
import { type Attempt, num, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { stateIcons, type StateName, stateOf } from '../state/run-states.ts';
import { t } from '../texts/texts.ts';
import { Icon, type IconName } from './icon.tsx';

export { badStates, liveStates, stateIcons, type StateName, stateOf } from '../state/run-states.ts';

/** A state as icon, word and colour. */
export function Mark(props: { colour: string; icon: IconName; children: ComponentChildren }): JSX.Element {
  return (
    <span class={`state state-${props.colour.toLowerCase()}`}>
      <Icon name={props.icon} />
      {props.children}
    </span>
  );
}

/** Returns the colour and the icon of a run. A workflow with a failed step is never plain green. */
export function lookOf(run: Run): { colour: string; icon: IconName } {
  const name = stateOf(run);
  const failure = failureStateOf(run);
  if (failure === 'DISMISSED') return { colour: 'WAITING', icon: 'ban' };
  if (failure === 'RETRYING') return { colour: 'READY', icon: 'again' };
  if (failure === 'REPAIRED') return { colour: 'WAITING', icon: 'again' };
  return num(run.failed_steps) > 0 ? { colour: 'partly', icon: 'warning' } : { colour: name, icon: stateIcons[name] };
}

/** Returns the word for a run: the state of its failure, unless that is open, and otherwise its own state. */
export function stateText(run: Run): string {
  const failure = failureStateOf(run) ?? 'OPEN';
  return failure === 'OPEN' ? t.states[stateOf(run)] : t.failures.states[failure];
}

/** Describes the failed steps of a workflow that has succeeded. Empty if there are none. */
export function failedStepsText({ failed_steps: failed, skipped_steps: skipped }: Run): string {
  return num(failed) === 0 ? '' : t.withFailedSteps(num(failed), num(skipped));
}

/** Whether a running workflow is held, or waits for an approval or a decision. */
export function useNeedsPerson({ instance_id: id, job, ...run }: Run): boolean {
  const mayWait = job?.type === 'lts.workflow' && stateOf(run) === 'EXECUTING';
  const problems = useWatch('AlertService/ListProblems', mayWait ? {} : undefined).data?.problems ?? [];
  return problems.some(({ kind, instance_id: own, values }) =>
    kind === 'WORKFLOW_HELD' ? own === id : kind === 'APPROVAL_WAITS' && values?.['run'] === id,
  );
}

/** The state of a run. */
export function StateMark({ run }: { run: Run }): JSX.Element {
  return useNeedsPerson(run) ? (
    <Mark colour="READY" icon="pause">
      {t.needsPerson}
    </Mark>
  ) : (
    <Mark {...lookOf(run)}>{stateText(run)}</Mark>
  );
}

const outcomes: Record<string, StateName> = {
  SUCCESS: 'SUCCEEDED',
  FAILED: 'FAILED',
  EXCEPTION: 'FAILED',
  LATER: 'WAITING',
  SLEEPS: 'WAITING',
  CANCELLED: 'CANCELLED',
  LOST: 'LOST',
  INTERRUPTED: 'REPLACED',
};

/** Maps the outcome of an attempt to a state and a label. */
export function outcomeOf({ outcome }: Pick<Attempt, 'outcome'>): { state: StateName; word: string } {
  const name = (outcome ?? '').replace('ATTEMPT_OUTCOME_', '') as keyof typeof t.outcomes;
  return { state: outcomes[name] ?? 'EXECUTING', word: t.outcomes[name] ?? t.states.EXECUTING };
}
