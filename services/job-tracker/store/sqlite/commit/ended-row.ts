import { blockOf } from '../search/blocks.ts';
import type { EndCause } from '../../../../../shared/job/ends/end-cause.ts';
import { endCauseCode } from '../../common/codes.ts';
import type { Counts } from './writer-sql.ts';
import type { WriterState } from './writer-state.ts';

/** The end of an instance that was not running. */
interface WaitingEnd extends Counts {
  /** See codes.ts. */
  state: number;
  at: number;
  message: string;
  endCause?: EndCause | undefined;
  /** Number of the owed result. null means that none is owed. */
  owed: number | null;
}

/** Ends an instance that was not running. */
export function endWaiting(w: WriterState, seq: number, end: WaitingEnd): void {
  const { state, at, attempts, retryTimes, lostTimes, message, owed, endCause } = end;
  w.sql.endWaiting.run(seq, state, at, attempts, retryTimes, lostTimes, message, owed, endCauseCode(endCause));
  recordEnd(w, seq, end.at);
}

/**
 * Moves the state of a run to its end, and records that end for later deletes and searches. Call this at each end. Retention deletes runs that outlived their
 * range by the time of their end, and searches find ends that came after their block was indexed separately.
 */
export function recordEnd(w: WriterState, seq: number, endedAt: number): void {
  if (w.hasStates && w.states.keep.run(seq).changes > 0) w.states.remove.run(seq);
  if (seq <= w.purgedSeq) w.sql.outlive.run(endedAt, seq);
  const block = blockOf(seq);
  if (block >= w.nextBlock && block !== w.indexing) return;
  w.sql.endLate.run(seq);
  w.late.add(block);
}
