import { journalPrefix } from '../../../shared/workflow/journal.ts';
import { isDeepStrictEqual } from 'node:util';
import type { FinalState } from '../../../services/job-tracker/store/instance-state.ts';
import type { EndedQueued, NewlyReady } from '../../../services/job-tracker/store/queue-rows.ts';
import { isManual, isRunKey } from '../../../services/job-tracker/store/task-key.ts';
import { heldByKeyUntil, leavesHold } from '../../../services/job-tracker/store/key-store.ts';
import type { Placement, QueuedPlacement } from '../../../services/job-tracker/store/transitions.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newlyReady, type Row, type Tables, taskKey } from './rows.ts';

/*
 * The effects of transitions on rows.
 */

export function keep(tables: Tables, row: Row): void {
  tables.lastSeq = row.seq;
  tables.rows.set(row.seq, row);
  tables.byId.set(row.id, row);
  tables.live.set(row.seq, row);
}

export function runs({ state }: Row): boolean {
  return state === 'EXECUTING' || state === 'CANCELLING';
}

/** Whether the row runs or is between two workers. */
export function keepsPlace(row: Row): boolean {
  return runs(row) || row.kept?.isHandedOver === true;
}

/** Whether the row is a run for a scheduled time of a suspended schedule. */
export function isSuspended(tables: Tables, row: Row): boolean {
  return isRunKey(row.key) && !isManual(row.key) && tables.schedules.get(taskKey(row))?.state === 'SUSPENDED';
}

export function enqueue(tables: Tables, row: Row, now: number): QueuedPlacement {
  const isHeld = row.dueAt <= now && row.policy.limitKey !== undefined && !row.kept?.isHandedOver;
  if (isHeld) row.dueAt = heldByKeyUntil;
  row.state = row.dueAt <= now ? 'READY' : 'WAITING';
  if (isHeld || row.attempts > 0) noteKey(tables, row);
  return placementOf(row) as QueuedPlacement;
}

/** Enqueues a row, and returns what its owner must know of it. */
export function enqueueFreed(tables: Tables, row: Row, now: number): { ready?: NewlyReady; waitingUntil?: number } {
  return enqueue(tables, row, now) === 'ready' ? { ready: newlyReady(row) } : { waitingUntil: row.dueAt };
}

/** Returns the placement of a live row that does not run. */
export function placementOf({ state, dueAt }: Row): Placement {
  return dueAt === heldByKeyUntil ? 'heldByKey' : (state.toLowerCase() as Placement);
}

/** Notes the key of a row for a turn, if it has one. */
export function noteKey(tables: Tables, { partition, nodeGroup, policy: { limitKey: key } }: Row): void {
  if (key !== undefined) tables.notedKeys.set(taskKey({ nodeGroup, taskId: key }), { partition, nodeGroup, key });
}

/** Ends an instance for good and returns the group that gets its result. */
export function end(tables: Tables, row: Row, state: FinalState, at: number, message: string): string | undefined {
  if (row.state !== 'BLOCKED') noteKey(tables, row);
  const { limitKey } = row.policy;
  if (state === 'CANCELLED' && leavesHold(limitKey, row.attempts))
    tables.keyHolds.set(row.id, { nodeGroup: row.nodeGroup, key: limitKey, id: row.id });
  if (row.dueAt >= heldByKeyUntil) row.dueAt = row.scheduledAt;
  Object.assign(row, { state, endedAt: at, message, worker: { nodeId: '', incarnation: '' } });
  row.kept &&= {
    ...row.kept,
    isAsleep: false,
    ...(state === 'SUCCEEDED' && row.kept.checkpoint?.startsWith(journalPrefix) === false && { checkpoint: '' }),
  };
  tables.live.delete(row.seq);
  if (row.owes === undefined || state === 'REPLACED') return undefined;
  const { id, taskId, type, nodeGroup, owes, outcome, attempts, key, scheduledAt } = row;
  tables.feedback.set(id, {
    seq: ++tables.lastOwed,
    id,
    taskId,
    type,
    nodeGroup,
    submitNodeGroup: owes,
    scheduledAt: isRunKey(key) ? scheduledAt : 0,
    state,
    outcome,
    message,
    attempt: attempts,
    endedAt: at,
    deliveries: 0,
    dead: false,
    nextAt: 0,
    lastError: '',
  });
  return owes;
}

/** Makes the next instance of a task key current, because the current one has ended. */
export function advance(
  tables: Tables,
  { nodeGroup, key }: Row,
  now: number,
): { ready?: NewlyReady; waitingUntil?: number } {
  const [next, ...line] = tables.tasks.get(taskKey({ nodeGroup, taskId: key }))?.line ?? [];
  if (next === undefined) {
    tables.tasks.delete(taskKey({ nodeGroup, taskId: key }));
    return {};
  }
  tables.tasks.set(taskKey({ nodeGroup, taskId: key }), { current: next, line });
  return enqueueFreed(tables, next, now);
}

/** Ends a row that is not on a worker. */
export function cancelIdle<P extends Placement>(
  tables: Tables,
  row: Row,
  at: number,
  as?: { state: FinalState; message: string; endCause?: Row['endCause'] },
): EndedQueued<P> {
  const placement = placementOf(row) as P;
  const { state, message } = as ?? {
    state: 'CANCELLED',
    message:
      row.attempts === 0
        ? 'cancelled before it ran'
        : `cancelled ${row.kept?.isAsleep ? 'while it slept' : 'before its retry'}`,
  };
  row.endCause = as?.endCause;
  const owedTo = end(tables, row, state, at, message);
  return {
    id: row.id,
    seq: row.seq,
    placement,
    ...(row.attempts === 0 ? {} : { attempts: row.attempts }),
    ...(owedTo === undefined ? {} : { owedTo }),
  };
}

/** Whether the bytes are equal or encode equal jobs. Maps have no order on the wire. */
export function sameJob(a: Buffer, b: Buffer): boolean {
  if (a.equals(b)) return true;
  try {
    return isDeepStrictEqual(decodeJob(a), decodeJob(b));
  } catch {
    return false;
  }
}
