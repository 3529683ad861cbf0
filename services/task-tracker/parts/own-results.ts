/*
 * Recognizes a runner that makes a part of each result, although the results include the parts that it has made so before.
 * Both signs are narrow, because correct runners that select their results add new parts too.
 */
import type { StoredParts } from './stored-parts.js';

/** Whether a new part is named like `charge-charge-a`, where `charge-a` has its type and `a` another. */
export function isDerivedTwice(stored: StoredParts, name: string, type: string): boolean {
  const lengths = Array.from({ length: Math.ceil(name.length / 2) }, (_, length) => length);
  const inner = (start: number, end: number): string => name.slice(start, name.length - end);
  const prefixes = lengths.filter((length) => name.startsWith(name.slice(0, length), length));
  const suffixes = lengths.filter((length) => inner(0, length).endsWith(name.slice(name.length - length)));
  return prefixes.some((start) =>
    suffixes.some(
      (end) =>
        // Counters repeat digits by themselves.
        /\D/.test(name.slice(0, start) + name.slice(name.length - end)) &&
        stored.get(inner(start, end))?.type === type &&
        (stored.get(inner(2 * start, 2 * end))?.type ?? type) !== type,
    ),
  );
}

/** Returns a new name of a list that had one part for each first result, and now has one for each stored part. */
export function surplusIn(stored: StoredParts, names: readonly string[]): string | undefined {
  if (names.length !== stored.size) return undefined;
  const first = [...stored.values()].filter(({ waitNumber }) => waitNumber === 1).length;
  const repeated = names.filter((name) => (stored.get(name)?.waitNumber ?? 0) > 1).length;
  return first > 1 && repeated === first ? names.find((name) => !stored.has(name)) : undefined;
}
