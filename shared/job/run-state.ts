import { type FieldCheck, matching, refuse } from './field-checks.js';

export { type Decision, decisionSignal, readDecision } from '../workflow/decision.js';

/** First release whose trackers know checkpoints, sleep, signals and waits. */
export const runStateSince = '0.20.0';

/** Maximum size of a checkpoint, and of the values of a run's signals together. */
export const maxStateBytes = 64 * 1024;

/** Maximum number of signals of a run. */
export const maxSignals = 16;

/** First release whose trackers know messages, and journals with chunks. */
export const messagesSince = '0.24.0';

/** Maximum number of unread messages of a run. functions/runs/send_message.sql has it too. */
export const maxUnreadMessages = 1_000;

export const messageIdCheck: FieldCheck = matching(/^\P{Cc}{1,128}$/u, 'give one line of 1 to 128 characters', false);

/** Maximum duration of a sleep or a wait. */
export const maxSleepMs = 366 * 86_400_000;

/** Makes the check of a signal's name. */
export function signalNameCheck(isOptional: boolean): FieldCheck {
  const rule = 'give a letter or digit, and up to 63 more of A-Z a-z 0-9 . _ -';
  return matching(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/, rule, isOptional);
}

/** Checks a checkpoint or the value of a signal, without showing it. Throws INVALID_ARGUMENT. */
export function checkStateValue(value: string, field: string): void {
  const bytes = Buffer.byteLength(value);
  if (bytes > maxStateBytes)
    refuse(field, `${bytes} bytes long`, 'at most 64 KiB; store large data elsewhere, and give where it is');
  if (value.includes('\0')) refuse(field, 'a text with NUL', 'encode it, such as in JSON or base64');
}
