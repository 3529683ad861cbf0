import type { ReadyKey } from './queue-rows.ts';

/** Keys before and after all rows. Priorities have 32 bits. */
export const startOfOrder: ReadyKey = { priority: -(2 ** 31), dueAt: Number.MIN_SAFE_INTEGER, seq: 0 };
export const endOfOrder: ReadyKey = {
  priority: 2 ** 31 - 1,
  dueAt: Number.MAX_SAFE_INTEGER,
  seq: Number.MAX_SAFE_INTEGER,
};

/** Returns a negative number if a runs before b. */
export function compareReady(a: ReadyKey, b: ReadyKey): number {
  return a.priority - b.priority || a.dueAt - b.dueAt || a.seq - b.seq;
}

/** Returns the key directly before this one. */
export function justBefore({ priority, dueAt, seq }: ReadyKey): ReadyKey {
  return { priority, dueAt, seq: seq - 1 };
}

/** Returns only the key, also of a whole row. */
export function keyOf({ priority, dueAt, seq }: ReadyKey): ReadyKey {
  return { priority, dueAt, seq };
}
