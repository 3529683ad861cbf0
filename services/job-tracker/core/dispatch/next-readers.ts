/*
 * Chooses who gets a run whose payload a worker could not read. During a deployment the newest process has the new code,
 * and the oldest one the old code. The choice is made anew at each dispatch, so a run never waits for a worker that has left.
 */
import type { Worker } from './worker.ts';

/** Maximum workers that try one payload in a row. It ends the search while new processes keep starting. */
const maxReaders = 5;

/**
 * Returns the newest worker, or else the oldest. Undefined if both have tried.
 *
 * @param fitting workers that may run the job
 * @param unreadBy incarnations that could not read the payload
 */
export function nextReader(fitting: readonly Worker[], unreadBy: readonly string[]): Worker | undefined {
  if (unreadBy.length >= maxReaders) return undefined;
  const oldestFirst = fitting.toSorted(byStart);
  return [oldestFirst.at(-1), oldestFirst[0]].find(
    (worker) => worker !== undefined && !unreadBy.includes(worker.identity.incarnation),
  );
}

/** A worker that gives no start time counts as older than those that do, and among its like by its first contact. */
function byStart(a: Worker, b: Worker): number {
  return a.startedAt - b.startedAt || a.since - b.since || (a.identity.incarnation < b.identity.incarnation ? -1 : 1);
}
