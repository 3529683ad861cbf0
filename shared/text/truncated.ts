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

/** The end of a truncated result, which had this size. */
export function sizedMark(bytes: number): string {
  return ` (of ${bytes} bytes)${cutMark}`;
}

/** The size that a truncated result had, if its mark names it. */
export function originalBytes(result: string): number | undefined {
  const bytes = /\(of (\d+) bytes\)$/.exec(result.slice(-64, -cutMark.length))?.[1];
  return bytes === undefined ? undefined : Number(bytes);
}

/** Describes the original size of a truncated result, as text to follow its name. */
export function truncationOf(result: string): string {
  const bytes = originalBytes(result);
  return bytes === undefined ? 'was truncated at 64 KiB' : `has ${bytes} bytes and was truncated at 64 KiB`;
}
