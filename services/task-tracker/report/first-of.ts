/** Maximum failures that a result lists, and characters of each error. */
const maxListedFailures = 5;
export const maxErrorCharacters = 200;

/** Returns the first texts, and the number of further ones. */
export function firstOf(texts: readonly string[]): string[] {
  const more = texts.length > maxListedFailures ? [`and ${texts.length - maxListedFailures} more`] : [];
  return [...texts.slice(0, maxListedFailures), ...more];
}
