import { unescape as percentDecoded } from 'node:querystring';
import { maxTextBytes } from '../text/cap-text.ts';

export const secretMark = '***';

/** A way to escape single characters. Programs differ in which ones they escape, so a text is decoded and then searched. */
interface Escaping {
  pattern: RegExp;
  decode: (escape: string) => string;
}

const percent = '%[0-7][0-9a-f]|%[c-f][0-9a-f](?:%[89ab][0-9a-f]){1,3}';
const backslashEscapes: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };
const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

const escapings: readonly Escaping[] = [
  { pattern: new RegExp(percent, 'gi'), decode: (escape) => percentDecoded(escape) },
  // URL encoding of forms, which write a space as a plus.
  { pattern: new RegExp(`${percent}|\\+`, 'gi'), decode: (escape) => (escape === '+' ? ' ' : percentDecoded(escape)) },
  // JSON, and the backslashes of shells.
  {
    pattern: /\\u[0-9a-fA-F]{4}|\\./g,
    decode: (escape) =>
      escape.length === 6
        ? String.fromCharCode(Number.parseInt(escape.slice(2), 16))
        : (backslashEscapes[escape.slice(1)] ?? escape.slice(1)),
  },
  // A single quote within the single quotes of a shell, as `set -x` prints it.
  { pattern: /'\\''|'"'"'/g, decode: () => "'" },
  // HTML and XML.
  {
    pattern: /&(?:amp|lt|gt|quot|apos|#\d{1,5}|#x[0-9a-fA-F]{1,4});/g,
    decode: (escape) => entities[escape.slice(1, -1)] ?? String.fromCharCode(Number(`0${escape.slice(2, -1)}`)),
  },
];

/** Removes secret values from texts. Masks stop accidents: a program that wants to show a value finds another encoding. */
export class Mask {
  readonly #forms: readonly string[];
  /** Maximum number of characters before a cut that can be the beginning of an escaped form. */
  readonly #maxEscapedLength: number;

  /** @param forms texts to remove: see secret-forms.ts */
  constructor(forms: readonly string[]) {
    this.#forms = [...new Set(forms)];
    this.#maxEscapedLength = Math.min(
      3 * forms.reduce((longest, { length }) => Math.max(longest, length), 0),
      maxTextBytes,
    );
  }

  /** The text with a mark in place of each secret. Secrets that overlap or touch share a mark. */
  hide(text: string): string {
    return this.#hide(text, text.length);
  }

  /** Like `hide`, for a text whose rest was cut off. Its end is left out, where the first part of a secret could stand. */
  hideBeginning(text: string): string {
    return this.#hide(text, Math.max(text.length - this.#maxEscapedLength, 0));
  }

  #hide(text: string, length: number): string {
    let shown = '';
    let end = -1;
    for (const [from, to] of this.#spansIn(text).toSorted(([a], [b]) => a - b)) {
      if (from >= length) break;
      if (from > end) shown += text.slice(Math.max(end, 0), from) + secretMark;
      end = Math.max(end, to);
    }
    return shown + text.slice(Math.max(end, 0), length);
  }

  #spansIn(text: string): Span[] {
    if (this.#forms.length === 0) return [];
    const escaped = escapings.flatMap((escaping) => {
      const decoded = text.replace(escaping.pattern, escaping.decode);
      const spans = decoded === text ? [] : this.#plainSpansIn(decoded);
      if (spans.length === 0) return [];
      const offsets = offsetsOf(text, escaping);
      return spans.map(([from, to]): Span => [offsets[from] ?? 0, offsets[to] ?? text.length]);
    });
    return [...this.#plainSpansIn(text), ...escaped];
  }

  #plainSpansIn(text: string): Span[] {
    const spans: Span[] = [];
    for (const form of this.#forms) {
      let last: Span | undefined;
      for (let at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + form.length)) {
        if (last?.[1] === at) last[1] += form.length;
        else spans.push((last = [at, at + form.length]));
      }
    }
    return spans;
  }
}

type Span = [from: number, to: number];

/** Returns the offset in the text of each character of the decoded text. */
function offsetsOf(text: string, { pattern, decode }: Escaping): number[] {
  const offsets: number[] = [];
  let at = 0;
  for (const { 0: escape, index } of text.matchAll(pattern)) {
    while (at < index) offsets.push(at++);
    for (let left = decode(escape).length; left > 0; left--) offsets.push(index);
    at += escape.length;
  }
  while (at < text.length) offsets.push(at++);
  return offsets;
}
