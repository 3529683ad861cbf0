/** Maximum failures that a result lists, and characters of each error. */
const maxNamed = 5;
export const maxErrorCharacters = 200;

/** Returns the first texts, and the number of further ones. */
export function firstOf(texts: readonly string[]): string[] {
  const more = texts.length > maxNamed ? [`and ${texts.length - maxNamed} more`] : [];
  return [...texts.slice(0, maxNamed), ...more];
}
