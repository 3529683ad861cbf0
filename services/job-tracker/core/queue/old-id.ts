import { LtsError } from '../../../../shared/errors/lts-error.ts';

/** Part of the refusal of an id that is older than what the store keeps. */
export const unrecognised = 'so a repeat could not be recognised';

/** Whether an error is that refusal. */
export function isTooOld(error: unknown): boolean {
  return error instanceof LtsError && error.reason === 'INVALID_ARGUMENT' && error.message.includes(unrecognised);
}
