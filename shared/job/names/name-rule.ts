/* The one rule for task ids, and for the names of parts, batches, durable steps, signals and messages. */
import { LtsError } from '../../errors/lts-error.ts';
import { runNamedIn, taskOfStep } from '../../workflow/step-elsewhere.ts';
import { type FieldCheck, matching, refusalText } from '../field-checks.ts';

const maxNameBytes = 1_000;
/** A lone surrogate has no UTF-8, so two names that differ only in one would become equal. */
const forbiddenCharacter = /[\p{Cc}\p{Cs}]/u;

export const halfCharacterFault = 'it has half of a character, as after a cut through an emoji; cut between characters';

/** The error for a name that breaks the rule. A durable run stores it as a failed step. */
export class InvalidName extends LtsError {
  constructor(field: string, value: unknown, fault: string, subject: string = field) {
    super('INVALID_ARGUMENT', refusalText(subject, value, fault), { field });
  }
}

/** Returns the reason why a value is no name, or undefined if it is one. */
export function nameFault(value: unknown): string | undefined {
  if (typeof value !== 'string' || value === '') return 'give a text of 1 to 1,000 bytes';
  // A UTF-16 unit has at most three bytes.
  if (value.length * 3 > maxNameBytes) {
    const bytes = new TextEncoder().encode(value).length;
    if (bytes > maxNameBytes) return `it has ${bytes.toLocaleString('en-US')} bytes of UTF-8; give at most 1,000`;
  }
  if (!forbiddenCharacter.test(value)) return undefined;
  return /\p{Cc}/u.test(value)
    ? 'give a text without control characters, such as line breaks and tabs'
    : halfCharacterFault;
}

/** Returns the reason why a value is no task id, or undefined if it is one. */
export function taskIdFault(value: unknown): string | undefined {
  const fault =
    nameFault(value) ?? (value === (value as string).trim() ? undefined : 'remove the white space at its ends');
  if (fault === undefined || typeof value !== 'string') return fault;
  // A part that is retried alone has the id of its run before its whole name.
  const runId = runNamedIn(value);
  return runId === undefined || nameFault(value.slice(taskOfStep(runId, '').length)) ? fault : undefined;
}

export function isTaskId(value: unknown): boolean {
  return taskIdFault(value) === undefined;
}

function checkBy(faultOf: (value: unknown) => string | undefined): FieldCheck {
  return (value, field) => {
    const fault = faultOf(value);
    if (fault !== undefined) throw new InvalidName(field, value, fault);
    return value;
  };
}

export const nameCheck: FieldCheck = checkBy(nameFault);
export const taskIdCheck: FieldCheck = checkBy(taskIdFault);

/** Checks the text of a search, which may be a whole name. */
export const searchText: FieldCheck = matching(
  /^[^\0]{1,1000}$/,
  'give a text of at most 1,000 characters without NUL',
  true,
);

/** Checks the name of a part, which travels as its `task_id`. */
export function checkPartName(name: unknown): void {
  const fault = nameFault(name);
  if (fault !== undefined) throw new InvalidName('task_id', name, fault, 'the name of a part');
}
