/* A runner's result is stored whole, or its run fails. Lists have only the beginning of a large one. */
import { capText, maxTextBytes } from './cap-text.ts';
import { originalBytes, sizedMark } from './truncated.ts';

/** Maximum size of a result, in bytes of UTF-8. */
export const maxResultBytes: number = 1024 * 1024;

/** Maximum size of a message that carries a result. It leaves room for the first line of a kept ending. */
export const maxCarriedBytes: number = maxResultBytes + 1024;

/** Size of a preview. Those of the 1,000 steps of a workflow fit into the inputs of one. */
export const previewBytes = 1024;

/** Whether the text has more than so many bytes. */
export function exceeds(text: string, maxBytes: number): boolean {
  // A character of a string is at most three bytes.
  return text.length * 3 > maxBytes && Buffer.byteLength(text) > maxBytes;
}

/** Whether lists have only the preview of this result. */
export function isLarge(result: string): boolean {
  return exceeds(result, maxTextBytes);
}

/** Returns the first KiB of a result, with a mark that names its size. */
export function previewOf(result: string): string {
  return capText(result, previewBytes, sizedMark(originalBytes(result) ?? Buffer.byteLength(result))).text;
}

/** Returns the size of a result that is too large, also if it was cut on its way. Undefined for any other. */
export function oversizedBytes(result: string): number | undefined {
  return exceeds(result, maxResultBytes) ? (originalBytes(result) ?? Buffer.byteLength(result)) : undefined;
}

/** Returns the message of a run that fails for the size of its result. */
export function tooLargeMessage(bytes: number): string {
  return `the runner has done its work, but its result has ${bytes} bytes, and the limit is ${maxResultBytes} (1 MiB); store large data elsewhere, and return where it is`;
}
