import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';

/** Many JSON writers escape all letters beyond ASCII, and some escape slashes. */
const jsonEscape = /\\u([0-9a-f]{4})|\\\//gi;

/**
 * Returns the case-folded form in which texts are compared. The detour over upper case makes "ss" of "ß". Lower case
 * has two letters for the Greek sigma, and keeps the dot of the Turkish "İ" as a mark of its own.
 */
function folded(text: string): string {
  return text.toUpperCase().toLowerCase().normalize().replaceAll('ς', 'σ').replaceAll('i\u0307', 'i');
}

function unescaped(text: string): string {
  return text.replaceAll(jsonEscape, (_, code?: string) =>
    code === undefined ? '/' : String.fromCharCode(Number.parseInt(code, 16)),
  );
}

/** Searches for a literal text, in any case. No character is a wildcard. */
export class TextSearch {
  readonly #wanted: string;

  constructor(text: string) {
    this.#wanted = folded(text);
  }

  /** Whether one of the texts contains it. All contain the empty text. */
  isIn(...texts: readonly string[]): boolean {
    const has = (text: string): boolean => folded(text).includes(this.#wanted);
    return this.#wanted === '' || texts.some((text) => has(text) || (text.includes('\\') && has(unescaped(text))));
  }

  /** Searches payload and parameters only, because a search must not reveal the secrets of scripts and calls. */
  isInJob(bytes: Buffer): boolean {
    const { payload, ext_params: params } = readGivenFields(bytes);
    return this.isIn(payload.toString(), ...Object.entries(params).map(([name, value]) => `${name}=${value}`));
  }
}
