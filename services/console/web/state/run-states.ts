import type { IconName } from '../components/icon.tsx';
import type { Run } from './calls.ts';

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

/** States in which a step has not done its work, so that its workflow can be repaired from it. */
export const repairableStates: readonly StateName[] = [...badStates, 'CANCELLED'];

/** The short name of the state of a run. */
export function stateOf({ state }: Pick<Run, 'state'>): StateName {
  const name = (state ?? '').replace('INSTANCE_STATE_', '');
  return name in stateIcons ? (name as StateName) : 'WAITING';
}
