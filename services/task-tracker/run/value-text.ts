import { jsonText } from './json-text.ts';
import { Outcome } from './outcome.ts';

/** Returns the message of what a runner has returned. */
export function messageOfValue(value: unknown): string {
  return value instanceof Outcome ? value.message : jsonText(value);
}
