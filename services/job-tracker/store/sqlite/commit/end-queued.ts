import type { FinalState } from '../../instance-state.ts';
import type { EndCause } from '../../../../../shared/job/ends/end-cause.ts';
import type { EndedQueued } from '../../queue-rows.ts';
import type { QueuedPlacement } from '../../transitions.ts';
import { stateCodes } from '../../common/codes.ts';
import { endWaiting } from './ended-row.ts';
import type { Facts } from './facts-cache.ts';
import { holdKey } from './key-holds.ts';
import { storedId } from './known-ids.ts';
import { countsOf, leaveQueue } from './queued.ts';
import { oweResult } from './run-transitions.ts';
import { type Counts, type TaskRow } from './writer-sql.ts';
import { noCounts, type WriterState } from './writer-state.ts';

/** The end of a queued instance. Without a message, the message of a cancelled instance depends on its attempts. */
export interface QueuedEnd {
  state: Extract<FinalState, 'CANCELLED' | 'FAILED' | 'DISCARDED'>;
  message?: string | undefined;
  endCause?: EndCause | undefined;
  at: number;
}

/** Ends the current instance of a task, which is in a queue. The caller advances the task. */
export function endCurrent(
  w: WriterState,
  { seq, dueAt }: Pick<TaskRow, 'seq' | 'dueAt'>,
  facts: Facts,
  end: QueuedEnd,
): EndedQueued<QueuedPlacement> {
  const where = { ...facts, dueAt };
  const counts = countsOf(w, seq, where);
  if (end.state === 'CANCELLED') holdKey(w, seq, facts, counts.attempts);
  return record(w, seq, facts, leaveQueue(w, seq, where), counts, end);
}

/** Ends a blocked instance of a task. If it was the last in the line, the one before it becomes that. */
export function endNext(w: WriterState, seq: number, facts: Facts, end: QueuedEnd): EndedQueued<'blocked'> {
  const { groupId, taskId } = facts;
  if (w.sql.leaveLine.run(groupId, taskId, seq).changes === 0) {
    const last = w.sql.line.all(groupId, taskId).at(-1) ?? null;
    w.sql.leaveLine.run(groupId, taskId, last);
    w.sql.setNext.run(last, groupId, taskId);
  }
  return record(w, seq, facts, 'blocked', noCounts, end);
}

function record<P>(
  w: WriterState,
  seq: number,
  facts: Facts,
  placement: P,
  counts: Counts,
  end: QueuedEnd,
): EndedQueued<P> {
  const owed = facts.clientId === 0 ? null : w.lastOwed + 1;
  const message = end.message ?? cancelText(w, seq, counts);
  endWaiting(w, seq, { ...counts, state: stateCodes[end.state], at: end.at, message, endCause: end.endCause, owed });
  const owedTo = oweResult(w, seq, facts, owed);
  w.facts.delete(seq);
  return {
    id: storedId(w, seq),
    seq,
    placement,
    ...(counts.attempts === 0 ? {} : { attempts: counts.attempts }),
    ...(owedTo === undefined ? {} : { owedTo }),
  };
}

function cancelText(w: WriterState, seq: number, { attempts }: Counts): string {
  if (attempts === 0) return 'cancelled before it ran';
  return w.states.stored.get(seq)?.isAsleep ? 'cancelled while it slept' : 'cancelled before its retry';
}
