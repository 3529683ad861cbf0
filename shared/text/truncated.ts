/*
 * A truncated text ends with a mark, which stays with it wherever it goes: into the store, the result of a workflow,
 * the inputs of a step, or a run that takes the result over.
 */

/** The end of every truncated text. */
export const cutMark = '… [truncated]';

/** Whether the text is only the beginning of a longer one. */
export function isTruncated(text: string): boolean {
  return text.endsWith(cutMark);
}

/** Minimum size of a result that was truncated with the bare mark: 64 KiB, less a split character. */
const minBareBytes = 64 * 1024 - 3;

/**
 * Says what a text was before the scheduler truncated it. Undefined for a whole text, also for a short one that its author
 * has ended with the mark. An error counts as a result until a workflow passes it to a step. The libraries for
 * Python and Java have the same rule.
 */
export function truncatedKindOf(text: string): 'result' | 'error' | undefined {
  if (!isTruncated(text)) return undefined;
  const size = /\((error )?of (?:\d+ bytes|unknown size)\)$/.exec(text.slice(-64, -cutMark.length));
  if (size?.[1]) return 'error';
  return size || new TextEncoder().encode(text).length >= minBareBytes ? 'result' : undefined;
}

/** Whether work must not build on the text. The beginning of an error is still good for an alarm. */
export function isTruncatedResult(text: string): boolean {
  return truncatedKindOf(text) === 'result';
}

/** The end of a truncated result or error, which had this size. */
export function sizedMark(bytes: number | undefined, kind: 'result' | 'error' = 'result'): string {
  return ` (${kind === 'error' ? 'error ' : ''}of ${bytes === undefined ? 'unknown size' : `${bytes} bytes`})${cutMark}`;
}

/** The size that a truncated result had, if its mark names it. */
export function originalBytes(result: string): number | undefined {
  const bytes = /\((?:error )?of (\d+) bytes\)$/.exec(result.slice(-64, -cutMark.length))?.[1];
  return bytes === undefined ? undefined : Number(bytes);
}

/** Describes the original size of a truncated result, as text to follow its name. */
export function truncationOf(result: string): string {
  const bytes = originalBytes(result);
  return bytes === undefined ? 'was truncated' : `has ${bytes} bytes and was truncated`;
}
