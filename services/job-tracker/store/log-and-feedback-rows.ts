import type { AttemptOutcome, FinalState } from './instance-state.ts';

/** A log line of a runner. */
export interface LogRow {
  id: string;
  attempt: number;
  at: number;
  level: 'DEBUG' | 'INFO' | 'WARN' | 'ERROR';
  text: string;
  truncated: boolean;
  /** Position among the attempt's lines that may be dropped, from 1. Missing or 0 in a line that is always kept. */
  tailNumber?: number;
  /**
   * Drops the attempt's lines up to this `tailNumber`. The newest of them becomes the mark of the gap, in its place. So
   * all readers see the mark, and the highest line number of a run never goes down.
   */
  dropThrough?: number;
  /** Set in a row that holds values of the run's feed, and is no log line: the number of its last value in the attempt. */
  emitted?: number;
}

/** A stored row of a feed. */
export type FeedRow = Required<Pick<LogRow, 'attempt' | 'emitted' | 'text'>>;

/** A stored log line. */
export interface StoredLogRow extends LogRow {
  /** Position in the log of the run. */
  line: number;
  /** Above 0 in the mark of a gap: the number of lines for which it stands. */
  dropped: number;
}

/** Returns for each attempt among these lines the one that drops most. */
export function droppingLines(lines: readonly LogRow[]): (LogRow & { dropThrough: number })[] {
  const found = new Map<string, LogRow & { dropThrough: number }>();
  for (const line of lines) {
    const { id, attempt, dropThrough } = line;
    if (dropThrough && dropThrough > (found.get(`${id}/${attempt}`)?.dropThrough ?? 0))
      found.set(`${id}/${attempt}`, { ...line, dropThrough });
  }
  return [...found.values()];
}

/** A result that a JobClient group must get. */
export interface FeedbackRow {
  /** Order in which results became owed (not the arrival of the instance). */
  seq: number;
  id: string;
  taskId: string;
  type: string;
  nodeGroup: string;
  submitNodeGroup: string;
  /** The scheduled time of a run. 0 for any other job. */
  scheduledAt: number;
  state: FinalState;
  outcome: AttemptOutcome | undefined;
  message: string;
  attempt: number;
  endedAt: number;
  deliveries: number;
  dead: boolean;
  nextAt: number;
  lastError: string;
}

/** Results that were acknowledged, and deliveries that failed. */
export interface FeedbackSettlement {
  taken: string[];
  failed: { id: string; message: string; nextAt: number; dead: boolean }[];
}
