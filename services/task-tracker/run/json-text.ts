/** Returns a string unchanged, and any other value as JSON. */
export function jsonText(value: unknown): string {
  if (value === undefined) return '';
  if (typeof value === 'string') return value;
  try {
    return JSON.stringify(value, toPlain) ?? '';
  } catch (error) {
    // The work is done, so a result that cannot be serialized must not cause a retry.
    return `(the result is not JSON: ${error instanceof Error ? error.message : 'unknown'})`;
  }
}

/** JSON replacer for values that JSON cannot represent. */
export function toPlain(_name: string, value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  if (value instanceof Error && Object.keys(value).length === 0) return String(value);
  return typeof value === 'bigint' ? String(value) : value;
}
