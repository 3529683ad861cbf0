import { heldByKeyUntil } from '../../key-store.ts';
import type { QueuedPlacement } from '../../transitions.ts';
import type { Facts } from './facts-cache.ts';
import type { Counts } from './writer-sql.ts';
import { noCounts, noteKey, putInQueue, type WriterState } from './writer-state.ts';

/** Removes a current instance from its queue, unless it runs, and returns which queue it was. */
export function leaveQueue(w: WriterState, seq: number, where: Facts): QueuedPlacement {
  noteKey(w, where);
  if (w.sql.removeReady.run(where.groupId, where.priority, where.dueAt, seq).changes > 0) return 'ready';
  if (w.sql.removeWaiting.run(where.partition, where.dueAt, seq).changes > 0)
    return where.dueAt === heldByKeyUntil ? 'heldByKey' : 'waiting';
  throw new Error(`instance ${seq} is current but in no queue`);
}

/** Returns the attempts, retries and losses of a queued instance. */
export function countsOf(w: WriterState, seq: number, where: Facts): Counts {
  return (
    w.sql.readyCounts.get(where.groupId, where.priority, where.dueAt, seq) ??
    w.sql.waitingCounts.get(where.partition, where.dueAt, seq) ??
    noCounts
  );
}

/** Gives a waiting instance another due time. */
export function moveWaiting(w: WriterState, seq: number, where: Facts, dueAt: number): void {
  const { groupId, taskId } = where;
  const [counts, moved] = [countsOf(w, seq, where), { ...where, dueAt }];
  leaveQueue(w, seq, where);
  w.sql.setCurrent.run(seq, dueAt, w.sql.task.get(groupId, taskId)?.nextSeq ?? null, groupId, taskId);
  w.facts.set(seq, moved);
  putInQueue(w, seq, moved, 'waiting', counts);
}
