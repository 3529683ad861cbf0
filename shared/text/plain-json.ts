import { LtsError, messageOf } from '../errors/lts-error.js';

/**
 * Returns the JSON of a value, or '' for undefined. Throws INVALID_ARGUMENT for values that JSON would silently turn
 * into others, such as a Map or NaN.
 */
export function plainJson(root: unknown, field: string): string {
  const refuseLossy = (name: string, value: unknown): unknown => {
    const isLossy =
      value instanceof Map ||
      value instanceof Set ||
      ['function', 'symbol', 'bigint'].includes(typeof value) ||
      (typeof value === 'number' && !Number.isFinite(value));
    if (!isLossy) return value;
    const kind = typeof value === 'number' ? String(value) : `a ${(value as object).constructor.name}`;
    throw new LtsError('INVALID_ARGUMENT', `${field} has ${kind}${name && ` in ${name}`}; give plain JSON values`);
  };
  try {
    return root === undefined ? '' : JSON.stringify(root, refuseLossy);
  } catch (error) {
    if (error instanceof LtsError) throw error;
    throw new LtsError('INVALID_ARGUMENT', `${field} is no JSON: ${messageOf(error)}`, { cause: error });
  }
}
