import { LtsError, messageOf } from '../errors/lts-error.ts';

/**
 * Returns the JSON of a value, or '' for undefined. Throws INVALID_ARGUMENT for values that JSON would silently turn
 * into others, such as a Map or NaN.
 *
 * @param onConverted called for each Date and Buffer
 * @param onBigInt called for each BigInt, which then becomes a text. Without it, a BigInt is refused
 * @param fromError returns the value for an Error. Without it, an Error is refused
 */
export function plainJson(
  root: unknown,
  field: string,
  onConverted?: (kind: string) => void,
  onBigInt?: () => void,
  fromError?: (error: Error) => unknown,
): string {
  function refuseLossy(this: Record<string, unknown>, name: string, value: unknown): unknown {
    if (onConverted && (this[name] instanceof Date || this[name] instanceof Uint8Array))
      onConverted(this[name].constructor.name);
    if (onBigInt && typeof value === 'bigint') {
      onBigInt();
      return String(value);
    }
    const kind = lossyKindOf(this[name], value);
    if (fromError && (kind === 'an Error' || value instanceof Error)) return fromError(value as Error);
    if (kind === undefined) return value;
    throw new LtsError('INVALID_ARGUMENT', `${field} has ${kind}${name && ` in ${name}`}; give plain JSON values`);
  }
  try {
    return root === undefined ? '' : JSON.stringify(root, refuseLossy);
  } catch (error) {
    if (error instanceof LtsError) throw error;
    throw new LtsError('INVALID_ARGUMENT', `${field} is no JSON: ${messageOf(error)}`, { cause: error });
  }
}

/** Names a value that JSON cannot represent. `value` is the given one after its `toJSON`. */
function lossyKindOf(given: unknown, value: unknown): string | undefined {
  if (given instanceof Date && value === null) return 'an invalid Date';
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
  if (value === undefined || typeof value === 'string' || typeof value === 'boolean') return undefined;
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  return ['Object', 'Array', 'Null'].includes(type) ? undefined : `${/^[AEIO]/.test(type) ? 'an' : 'a'} ${type}`;
}
