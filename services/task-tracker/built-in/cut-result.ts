import type { Mask } from '../../../shared/secrets/mask.ts';
import { capText, maxTextBytes } from '../../../shared/text/cap-text.ts';
import { sizedMark } from '../../../shared/text/truncated.ts';

/**
 * Characters that a runner keeps of a longer result: enough to mask a secret that spans the report's truncation point.
 */
export const maxKeptCharacters = 2 * maxTextBytes;

/**
 * Returns the beginning of a longer result, marked as truncated even if masking has shortened it.
 *
 * @param beginning text before any masking
 * @param bytes size of the whole result, if it is known
 */
export function asCutResult(beginning: string, mask: Mask, bytes?: number): string {
  const mark = sizedMark(bytes);
  return capText(mask.hideBeginning(beginning) + mark, maxTextBytes, mark).text;
}
