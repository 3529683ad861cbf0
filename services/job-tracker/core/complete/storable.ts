/*
 * Words of workers cannot be refused like those of callers: the run is over whatever they say. What no store could keep
 * is made harmless instead.
 */

/** Returns the text without NUL, which PostgreSQL refuses. */
export function storable(text: string): string {
  return text.includes('\0') ? text.replaceAll('\0', '\uFFFD') : text;
}

/** Returns a valid time in milliseconds since 1970 UTC, or 0 for an invalid one. */
export function storableTime(ms: number): number {
  return Number.isSafeInteger(ms) && ms > 0 ? ms : 0;
}
