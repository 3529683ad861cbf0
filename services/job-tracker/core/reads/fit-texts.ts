import { capText } from '../../../../shared/text/cap-text.ts';

/** Maximum size of all texts in one reply, because a message may have 4 MiB. */
const answerBytes = 2 * 1024 * 1024;

/** Maximum bytes of each text in an answer with this number of texts. */
export function textLimit(texts: number): number {
  return Math.max(Math.floor(answerBytes / Math.max(texts, 1)), 64);
}

/** Cuts a text that exceeds the limit, and marks the cut. */
export function fitText(text: string, maxBytes: number): string {
  return capText(text, maxBytes).text;
}
