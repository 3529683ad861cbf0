import { maxTextBytes } from '../report/text.js';

/** Characters that a runner keeps of a longer result: enough to hide a secret that lies across the cut of the report. */
export const maxKeptCharacters = 2 * maxTextBytes;

/**
 * The beginning of a longer result, as a text that the report cuts and marks as truncated, however much the hiding of
 * secrets or of terminal codes has shortened it.
 */
export function asCutResult(beginning: string): string {
  return beginning.padEnd(maxTextBytes + 1);
}
