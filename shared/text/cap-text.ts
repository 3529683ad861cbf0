import { cutMark, isTruncated, originalBytes, sizedMark, truncatedKindOf } from './truncated.ts';

/** Maximum size of an error, of the output of a script or call, and of a log line, in bytes of UTF-8. */
export const maxTextBytes = 64 * 1024;

/** A text within the limits of the contract. */
export interface CappedText {
  text: string;
  truncated: boolean;
}

// NUL is refused by the contract, a lone surrogate has no UTF-8.
// oxlint-disable-next-line no-control-regex -- the pattern must match NUL.
const nulOrSurrogate = /[\0\ud800-\udfff]/;
// oxlint-disable-next-line no-control-regex -- the pattern must match NUL.
const invalidCharacters = /\0|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g;

/** Removes the characters that the contract refuses and cuts the text to this number of bytes. */
export function capText(raw: string, maxBytes: number = maxTextBytes, mark: string = cutMark): CappedText {
  const text = nulOrSurrogate.test(raw) ? raw.replace(invalidCharacters, '\ufffd') : raw;
  // A character of a string is at most three bytes.
  if (text.length * 3 <= maxBytes || Buffer.byteLength(text) <= maxBytes) return { text, truncated: isTruncated(text) };
  const room = maxBytes - Buffer.byteLength(mark);
  const bytes = Buffer.from(text.slice(0, room));
  let end = Math.min(room, bytes.length);
  // Moves back to the start of a character: continuation bytes begin with the bits 10.
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return { text: bytes.toString('utf8', 0, end) + mark, truncated: true };
}

/** Caps the result or error of an attempt. A truncated one names its size. */
export function capResult(raw: string, maxBytes: number = maxTextBytes): CappedText {
  const capped = capText(raw, maxBytes);
  return capped.truncated && !isTruncated(raw) ? capText(raw, maxBytes, sizedMark(Buffer.byteLength(raw))) : capped;
}

/** Caps the error of a step for the inputs of another. If it is or was truncated, its mark says that it is an error. */
export function capError(error: string, maxBytes: number = maxTextBytes): string {
  const [bytes, wasTruncated] = [Buffer.byteLength(error), truncatedKindOf(error) !== undefined];
  if (!wasTruncated && bytes <= maxBytes) return error;
  const mark = sizedMark(wasTruncated ? originalBytes(error) : bytes, 'error');
  return capText(error + mark, Math.min(maxBytes, maxTextBytes), mark).text;
}
