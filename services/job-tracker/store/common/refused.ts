import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Outcome, Transition } from '../transitions.ts';

/** Makes the outcome of the one transition of a batch that the store refuses. Nothing of it is stored. */
export function refused({ kind }: Transition, error: unknown): Outcome {
  if (kind === 'admit' || kind === 'enroll') return { kind, result: 'refused', message: messageOf(error) };
  return { kind: 'refused', message: `the store refused the change "${kind}": ${messageOf(error)}` };
}
