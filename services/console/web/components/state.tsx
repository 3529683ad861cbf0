import type { JSX } from 'preact';
import type { Attempt, Run, Schedule } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { Icon, type IconName } from './icon.js';

/** Icon of each run state, by short name. The colour follows from the name (see tokens.css). */
export const stateIcons = {
  WAITING: 'waiting',
  READY: 'ready',
  EXECUTING: 'play',
  CANCELLING: 'ban',
  SUCCEEDED: 'check',
  FAILED: 'cross',
  LOST: 'warning',
  CANCELLED: 'ban',
  REPLACED: 'replaced',
  DISCARDED: 'ban',
  MISSED: 'clock',
} as const satisfies Record<string, IconName>;

export type StateName = keyof typeof stateIcons;

/** States in which a run has not ended. */
export const liveStates: readonly StateName[] = ['WAITING', 'READY', 'EXECUTING', 'CANCELLING'];
/** States that need attention. */
export const badStates: readonly StateName[] = ['FAILED', 'LOST', 'MISSED'];

/** The short name of the state of a run. */
export function stateOf({ state }: Pick<Run, 'state'>): StateName {
  const name = (state ?? '').replace('INSTANCE_STATE_', '');
  return name in stateIcons ? (name as StateName) : 'WAITING';
}

/** The state of a run as icon, word and colour. */
export function StateMark({ run }: { run: Pick<Run, 'state'> }): JSX.Element {
  const name = stateOf(run);
  return (
    <span class={`state state-${name.toLowerCase()}`}>
      <Icon name={stateIcons[name]} />
      {t.states[name]}
    </span>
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

/** The state of a schedule. Only what differs from "active" is marked. */
export function ScheduleMark({ schedule }: { schedule: Schedule }): JSX.Element {
  const name = (schedule.state ?? '').replace('SCHEDULE_STATE_', '') as keyof typeof t.scheduleStates;
  const isActive = name === 'ACTIVE';
  return (
    <span class={`state ${isActive ? 'state-succeeded' : 'state-ready'}`}>
      <Icon name={isActive ? 'check' : 'pause'} />
      {t.scheduleStates[name] ?? name}
    </span>
  );
}
