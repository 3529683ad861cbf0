import type { AttemptOutcome, FinalState, InstanceState } from '../instance-state.ts';
import { type EndCause, endCauseNames } from '../../../../shared/job/ends/end-cause.ts';
import type { LogRow } from '../log-and-feedback-rows.ts';
import type { LeftRuns } from '../schedule-store.ts';
import type { NextAttempt } from '../transitions.ts';

/** Stored numbers of the states. They equal those of the contract's InstanceState. */
export const stateCodes: Record<InstanceState, number> = {
  WAITING: 1,
  READY: 2,
  EXECUTING: 3,
  CANCELLING: 4,
  SUCCEEDED: 5,
  FAILED: 6,
  CANCELLED: 7,
  REPLACED: 8,
  LOST: 9,
  MISSED: 11,
  DISCARDED: 12,
};

/**
 * The `ended.state` of an ignored duplicate. It is no instance and is kept only so that a repeated id gets its first
 * answer.
 */
export const ignoredCode = 10;

/** Stored numbers of the outcomes. They equal those of the contract's AttemptOutcome. */
export const outcomeCodes: Record<AttemptOutcome, number> = {
  SUCCESS: 1,
  FAILED: 2,
  LATER: 3,
  EXCEPTION: 4,
  CANCELLED: 5,
  LOST: 6,
  INTERRUPTED: 7,
  SLEEPS: 8,
};

/** Returns the stored number of a cause, which `endCauseOf` reads. It is never 0. */
export function endCauseCode(cause: EndCause | undefined): number {
  return endCauseNames.indexOf(cause ?? 'END_CAUSE_ORDINARY');
}

/** Stored numbers of the log levels. They equal those of the contract's LogLevel. */
export const levelCodes: Record<LogRow['level'], number> = { DEBUG: 1, INFO: 2, WARN: 3, ERROR: 4 };

/** Stored numbers of the changes after which runs remain that must end. */
export const leftCodes: Record<LeftRuns['by'], number> = { suspend: 1, delete: 2, cancel: 3 };

function inverse<T extends string>(codes: Record<T, number>): ReadonlyMap<number, T> {
  return new Map(Object.entries(codes).map(([name, code]) => [code as number, name as T]));
}

const states = inverse(stateCodes);
const outcomes = inverse(outcomeCodes);
const levels = inverse(levelCodes);
const leftByCode = inverse(leftCodes);

/** Returns the state for a stored number. */
export function stateOf(code: number): InstanceState {
  const state = states.get(code);
  if (state === undefined) throw new Error(`the store has the unknown state ${code}`);
  return state;
}

/** Returns the final state for a stored number. */
export function finalStateOf(code: number): FinalState {
  return stateOf(code) as FinalState;
}

/** Returns the outcome for a stored number, or undefined if none is stored. */
export function outcomeOf(code: number | null): AttemptOutcome | undefined {
  return code === null ? undefined : outcomes.get(code);
}

/** Returns the level for a stored number. */
export function levelOf(code: number): LogRow['level'] {
  return levels.get(code) ?? 'INFO';
}

/** Returns the change for a stored number. */
export function leftBy(code: number): LeftRuns['by'] {
  const by = leftByCode.get(code);
  if (by === undefined) throw new Error(`the store has runs that remain after the unknown change ${code}`);
  return by;
}

export const [outlivesScheduleCode, returnedCode] = [-2, -3];

/** Returns the number that an encoded end has in place of a final state. It is negative for a hand-over or a return. */
export function nextAttemptCode({ isHandOver, outlivesSchedule, isReturned }: NextAttempt): number {
  if (isReturned) return returnedCode;
  if (outlivesSchedule) return outlivesScheduleCode;
  return isHandOver ? -1 : 0;
}
