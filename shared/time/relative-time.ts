/*
 * Jobs and outcomes turn a delay into a time when they are made, by the real clock. They keep the delay as well, so that
 * a test scheduler can count it from its own time.
 */

/** A global symbol, because runners may use another copy of this package. */
const delayKey = Symbol.for('light-task-scheduler.delay');

type Marked = { [delayKey]?: { at: number; delayMs: number } };

/** Records that the time `at` of the object was given as a delay. A spread copies the record, JSON does not. */
export function keepDelay<T extends object>(holder: T, at: number, delayMs: number): T {
  return Object.assign(holder, { [delayKey]: { at, delayMs } });
}

/** Returns the delay that the object's time `at` was made from. Undefined if it was given as a time. */
export function delayOf(holder: object, at: unknown): number | undefined {
  const kept = (holder as Marked)[delayKey];
  return kept !== undefined && kept.at === at ? kept.delayMs : undefined;
}
