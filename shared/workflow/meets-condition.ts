import type { Condition } from '../grpc/generated/lts/v1/Condition.ts';
import { ExactNumber, parseExactly } from '../text/exact-json.ts';

/** A value in a result, as it is written there. */
interface Value {
  text: string;
  /** Whether it is a JSON number, which is compared by value. All else is compared as text. */
  isNumber: boolean;
}

/** Whether the result of a step meets all parts of a condition. A value that is not there meets none. */
export function meetsCondition({ path, equals, above, below }: Condition, result: string): boolean {
  const value = valueAt(result, path ?? '');
  if (value === undefined) return false;
  const { text, isNumber } = value;
  return (
    (equals === undefined || text === equals || (isNumber && compareDecimals(text, equals) === 0)) &&
    (above === undefined || compareDecimals(text, String(above)) > 0) &&
    (below === undefined || compareDecimals(text, String(below)) < 0)
  );
}

/** The text, number, true or false at a place in a result that may be JSON. */
function valueAt(result: string, path: string): Value | undefined {
  const value = jsonAt(result, path);
  if (value instanceof ExactNumber) return { text: value.text, isNumber: true };
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
    return { text: String(value), isNumber: typeof value === 'number' };
  return path === '' ? { text: result, isNumber: false } : undefined;
}

/** The value at a path of a result, with exact numbers. Undefined if there is none, or the result is no JSON. */
export function jsonAt(result: string, path: string): unknown {
  let value: unknown;
  try {
    value = parseExactly(result);
  } catch {
    return undefined;
  }
  for (const name of path === '' ? [] : path.split('.')) {
    if (typeof value !== 'object' || value === null || value instanceof ExactNumber || !Object.hasOwn(value, name))
      return undefined;
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

/** The number sign × 0.digits × 10^exponent. The digits neither begin nor end with 0. */
interface Decimal {
  sign: number;
  digits: string;
  exponent: number;
}

/** Negative, 0 or positive as the first number is below, equal to or above the second. NaN if a text is no number. */
function compareDecimals(first: string, second: string): number {
  const [a, b] = [decimalOf(first), decimalOf(second)];
  if (a === undefined || b === undefined) return Number.NaN;
  if (a.sign !== b.sign || a.sign === 0) return a.sign - b.sign;
  return a.sign * (a.exponent - b.exponent || Number(a.digits > b.digits) - Number(a.digits < b.digits));
}

function decimalOf(text: string): Decimal | undefined {
  const [, sign, whole = '', fraction = '', power = '0'] =
    /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text.trim()) ?? [];
  const all = whole + fraction;
  if (all === '') return undefined;
  const from = all.search(/[1-9]/);
  if (from < 0) return { sign: 0, digits: '', exponent: 0 };
  let to = all.length;
  while (all[to - 1] === '0') to--;
  return { sign: sign === '-' ? -1 : 1, digits: all.slice(from, to), exponent: whole.length - from + Number(power) };
}
