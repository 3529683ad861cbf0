/** Whether a field of a message has its default value. */
export function isEmptyValue(value: unknown): boolean {
  if (value instanceof Uint8Array) return value.length === 0;
  if (typeof value === 'object' && value !== null) return Object.keys(value).length === 0;
  if (typeof value === 'string') return value === '' || value.endsWith('_UNSPECIFIED');
  return value === null || value === undefined || value === 0 || value === false;
}
