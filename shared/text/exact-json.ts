/*
 * JSON.parse rounds every number to a double: 2064875200729235458 becomes …5500, and 1e400 is written back as null. Here such
 * numbers keep their text.
 */

/** A number of JSON that a double may not hold. */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Matches numbers that may be rounded. Doubles hold every number of up to 15 digits whose exponent has up to two. */
const mayBeRounded = /\d[\d.]{15}|\d[eE][+-]?\d{3}/;
const escapeQuoteOrNumber = /\\.|"|-?\d[\d.eE+-]*/g;
/** Prefix of the strings that stand for numbers while JSON is parsed or written. No input can guess it. */
const marker = `${crypto.getRandomValues(new Uint32Array(4)).join('-')}:`;
const markedNumber = new RegExp(`"${marker}([^"]*)"`, 'g');

/** Whether a number of JSON would lose digits as a double. */
export function isRounded(literal: string): boolean {
  return mayBeRounded.test(literal) && String(Number(literal)) !== literal;
}

/**
 * JSON.parse, with `keep` of its text in place of each number that would be rounded. Throws SyntaxError.
 *
 * @param isKept chooses among the numbers that a double may not hold
 */
export function parseExactly(
  json: string,
  keep = (text: string): unknown => new ExactNumber(text),
  isKept = isRounded,
): unknown {
  const parsed: unknown = JSON.parse(json);
  if (!mayBeRounded.test(json)) return parsed;
  let isInString = false;
  const withMarks = json.replaceAll(escapeQuoteOrNumber, (token) => {
    if (token === '"') isInString = !isInString;
    return !isInString && mayBeRounded.test(token) && isKept(token) ? `"${marker}${token}"` : token;
  });
  if (withMarks.length === json.length) return parsed;
  return JSON.parse(withMarks, (_name, value: unknown) =>
    typeof value === 'string' && value.startsWith(marker) ? keep(value.slice(marker.length)) : value,
  );
}

/** JSON.stringify, which writes an ExactNumber with its own digits. */
export function stringifyExactly(value: unknown): string {
  const json = JSON.stringify(value, (_name, each: unknown) =>
    each instanceof ExactNumber ? marker + each.text : each,
  );
  return json.replaceAll(markedNumber, '$1');
}
