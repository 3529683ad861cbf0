import { createHash } from 'node:crypto';
import { commonText, failedPartOf, isBareCode } from '../../../../shared/problems/common-text.ts';
import type { InstanceRow } from '../../store/status-store.ts';

/** Returns the id of the cause for which a run has failed. */
export function causeOf({ state, message }: Pick<InstanceRow, 'state' | 'message'>): string {
  // A workflow has only the first line of a step's error. If that says little, the name of the step tells more.
  const step = isBareCode(message) ? (failedPartOf(message)?.replaceAll(/\d/g, '') ?? '') : '';
  // The scheduler's own messages name workers and times.
  const text = state === 'FAILED' ? `FAILED ${commonText(message)}${step}` : state;
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** States in which a run failed to do its work. */
export const failedStates = ['FAILED', 'LOST', 'MISSED'] as const;

/** Whether a run has ended in one of these states. */
export function hasFailed({ state }: Pick<InstanceRow, 'state'>): boolean {
  return failedStates.some((each) => each === state);
}
