/* JSON has a Date and a BigInt only as texts. A Standard Schema cannot be inspected, so its issues show where it wants them. */

import { isRounded, parseExactly } from '../../../shared/text/exact-json.ts';

export type Path = readonly string[];

const dateForm = /^(?:\d{4}|[+-]\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;
const integerForm = /^(?:0|-?[1-9]\d{0,999})$/;

export function isDateOrBigInt(value: unknown): boolean {
  return value instanceof Date || typeof value === 'bigint';
}

/** Returns the Date that a value stands for, or the value. */
export function asDate(value: unknown): unknown {
  return typeof value === 'string' && dateForm.test(value) && !Number.isNaN(Date.parse(value))
    ? new Date(value)
    : value;
}

/** Returns the Date or BigInt that a value stands for, or the value. */
export function asDateOrBigInt(value: unknown): unknown {
  // Other languages write 64 bits as a number.
  if (Number.isSafeInteger(value)) return BigInt(value as number);
  return typeof value === 'string' && integerForm.test(value) ? BigInt(value) : asDate(value);
}

/** Parses JSON with texts of digits in place of the integers that a number would round. Undefined if it has none. */
export function withExactIntegers(json: string): unknown {
  if (!/(?<![\d.])\d{16,}(?![\d.eE])/.test(json)) return undefined;
  const rounded: string[] = [];
  const keep = (digits: string): string => (rounded.push(digits), digits);
  const value = parseExactly(json, keep, (literal) => integerForm.test(literal) && isRounded(literal));
  return rounded.length > 0 ? value : undefined;
}

/** Lists the paths of the values in plain objects and arrays that pass a test. It enters none with `toJSON`, which may have cycles. */
export function pathsWhere(root: unknown, test: (value: unknown) => boolean, path: Path = []): Path[] {
  if (test(root)) return [path];
  if (typeof root !== 'object' || root === null || ArrayBuffer.isView(root) || 'toJSON' in root) return [];
  return Object.entries(root).flatMap(([name, value]) => pathsWhere(value, test, [...path, name]));
}

export function valueAt(root: unknown, path: Path): unknown {
  return path.reduce((value, name) => (value as Record<string, unknown> | null | undefined)?.[name], root);
}

/** Returns a copy of a JSON value with the values at these paths converted, or undefined if none changes. */
export function convertedAt(root: unknown, paths: readonly Path[], convert: (value: unknown) => unknown): unknown {
  const changing = paths.filter((path) => !Object.is(convert(valueAt(root, path)), valueAt(root, path)));
  if (changing.length === 0) return undefined;
  const holder = { root: structuredClone(root) };
  for (const path of changing) {
    const parent = valueAt(holder, ['root', ...path].slice(0, -1)) as Record<string, unknown>;
    const name = path.at(-1) ?? 'root';
    if (typeof parent === 'object') parent[name] = convert(parent[name]);
  }
  return holder.root;
}
