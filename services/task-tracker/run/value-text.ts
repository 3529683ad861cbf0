import { jsonText } from './json-text.js';
import { Outcome } from './outcome.js';

/** Returns the message of what a runner has returned. */
export function messageOfValue(value: unknown): string {
  return value instanceof Outcome ? value.message : jsonText(value);
}
