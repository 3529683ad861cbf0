import { createHash } from 'node:crypto';
import type { InstanceRow } from '../store/status-store.js';

/** Maximum characters and lines that are compared. Later lines are mostly a stack trace. */
const [maxCharacters, maxLines] = [600, 3];
/**
 * Patterns of values that differ between failures of one cause, with their placeholders. Each pattern ends within a
 * line.
 */
const variablePatterns: readonly (readonly [RegExp, string])[] = [
  [/\b[a-z][a-z0-9+.-]{1,20}:\/\/[^\s"'<>]{1,300}/gi, '<address>'],
  [/"[^"\n]{1,300}"|`[^`\n]{1,300}`|“[^”\n]{1,300}”|「[^」\n]{1,300}」/g, '<text>'],
  // An apostrophe within a word is no quotation mark.
  [/(?<![\p{L}\d])'[^'\n]{1,300}'(?![\p{L}\d])/gu, '<text>'],
  [/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/gi, '<id>'],
  [/\b(?=[a-f]{0,40}\d)[0-9a-f]{8,64}\b/gi, '<id>'],
  [/\d+(?:[.,:]\d+)*/g, '#'],
];

/** Returns the message of a failure with placeholders for its varying values. */
export function commonText(message: string): string {
  const lines = message
    .slice(0, maxCharacters)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^at\s/.test(line));
  return variablePatterns.reduce(
    (text, [pattern, sign]) => text.replaceAll(pattern, sign),
    lines
      .slice(0, maxLines)
      .join('\n')
      .replaceAll(/[ \t]+/g, ' '),
  );
}

/** Returns the id of the cause for which a run has failed. */
export function causeOf({ state, message }: Pick<InstanceRow, 'state' | 'message'>): string {
  // The scheduler's own messages name workers and times.
  const text = state === 'FAILED' ? `FAILED ${commonText(message)}` : state;
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** States in which a run failed to do its work. */
export const failedStates = ['FAILED', 'LOST', 'MISSED'] as const;
