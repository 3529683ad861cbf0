/** Failures that a result names, and characters of each error. */
const maxNamed = 5;
export const maxErrorCharacters = 200;

/** The first texts, and how many more there are. */
export function firstOf(texts: readonly string[]): string[] {
  const more = texts.length > maxNamed ? [`and ${texts.length - maxNamed} more`] : [];
  return [...texts.slice(0, maxNamed), ...more];
}
