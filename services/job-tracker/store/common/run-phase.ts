import { heldByKeyUntil } from '../key-store.ts';
import { type GuardedRun, heldUntil } from '../schedule-store.ts';

/** Returns the phase of a schedule's run from its row. */
export function runPhaseOf(isWaiting: boolean, dueAt: number, isAsleep: boolean): GuardedRun['phase'] {
  if (!isWaiting || dueAt === heldByKeyUntil) return 'active';
  return dueAt === heldUntil ? 'held' : isAsleep ? 'asleep' : 'waiting';
}
