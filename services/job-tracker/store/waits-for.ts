import { heldByKeyUntil } from './key-store.ts';
import { parkedUntil } from './run-state-store.ts';
import { heldUntil } from './schedule-store.ts';

/**
 * The event that a run waits for in place of a time: the end of another `run` of its schedule, the turn of its `key`, or,
 * after a sleep, the `resume` of its schedule.
 */
export type WaitsFor = 'run' | 'key' | 'resume';

/** The stores keep each of them as a due time that never comes. */
const byDueTime = new Map<number, WaitsFor>([
  [heldUntil, 'run'],
  [heldByKeyUntil, 'key'],
  [parkedUntil, 'resume'],
]);

/** Returns the members of an instance row for a stored due time. */
export function dueOf(dueAt: number, firstDueAt: number): { dueAt: number; waitsFor?: WaitsFor } {
  const waitsFor = byDueTime.get(dueAt);
  return waitsFor === undefined ? { dueAt } : { dueAt: firstDueAt, waitsFor };
}
