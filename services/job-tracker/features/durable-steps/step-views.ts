import type { DurableStep } from '../../../../shared/grpc/generated/lts/v1/DurableStep.ts';
import type { WaitValue } from '../../../../shared/workflow/durable/step-ends.ts';
import { type JournalEntry, jsonOfEntry, stateOfEntry } from '../../../../shared/workflow/journal.ts';

/** Converts an entry to its message. It must have its whole result. */
export function toDurableStep(entry: JournalEntry): DurableStep {
  const { name, until, error, signals, value } = entry;
  if (until !== undefined) return { name, state: 'DURABLE_STEP_STATE_PENDING' };
  if (error !== undefined) {
    const { message, code = '', cause } = error;
    const details = { message, code: String(code), type: cause?.name ?? '', stack: cause?.stack ?? '' };
    return { name, state: 'DURABLE_STEP_STATE_FAILED', error: details };
  }
  if (stateOfEntry(entry) === 'TIMED_OUT') return { name, state: 'DURABLE_STEP_STATE_TIMED_OUT' };
  const step = { name, state: 'DURABLE_STEP_STATE_SUCCEEDED' } as const;
  if (signals === undefined || value === undefined) return { ...step, result: jsonOfEntry(entry) };
  const received = value as WaitValue;
  return { ...step, received: { name: received.name, value: received.value, message_id: received.id ?? '' } };
}

/** Length up to which a result is parsed. A longer one could be so deep that writing it overflows the stack. */
const maxParsedLength = 2_000;

/** Returns the members of an entry for a result. A short one is stored as a value, unless parsing would change it. */
export function storedResult(json: string): Pick<JournalEntry, 'value' | 'isJsonText'> {
  if (json === '') return {};
  const value: unknown = json.length <= maxParsedLength ? JSON.parse(json) : undefined;
  return JSON.stringify(value) === json ? { value } : { value: json, isJsonText: true };
}
