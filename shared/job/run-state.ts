import { decisionSignal } from '../workflow/decision.ts';
import { type FieldCheck, matching, refuse } from './field-checks.ts';
import { InvalidName, nameCheck } from './names/name-rule.ts';

export { type Decision, decisionSignal, readDecision } from '../workflow/decision.ts';

/** Maximum size of a checkpoint, and of the values of a run's signals together. */
export const maxStateBytes = 64 * 1024;

/** Maximum number of signals of a run. */
export const maxSignals = 16;

/** Maximum number of unread messages of a run. functions/runs/send_message.sql has it too. */
export const maxUnreadMessages = 1_000;

export const messageIdCheck: FieldCheck = matching(
  /^[^\p{Cc}\p{Cs}]{1,128}$/u,
  'give one line of 1 to 128 characters',
  false,
);

/** Maximum duration of a sleep or a wait. */
export const maxSleepMs = 366 * 86_400_000;

/** Makes the check of a signal's name. */
export function signalNameCheck(isOptional: boolean): FieldCheck {
  return (name, field) => {
    if (name === decisionSignal) throw new InvalidName(field, name, 'approvals use that signal; give another name');
    return isOptional && name === '' ? name : nameCheck(name, field);
  };
}

/** Checks a checkpoint or the value of a signal, without showing it. Throws INVALID_ARGUMENT. */
export function checkStateValue(value: string, field: string): void {
  const bytes = Buffer.byteLength(value);
  if (bytes > maxStateBytes)
    refuse(field, `${bytes} bytes long`, 'at most 64 KiB; store large data elsewhere, and give where it is');
  if (value.includes('\0')) refuse(field, 'a text with NUL', 'encode it, such as in JSON or base64');
}
