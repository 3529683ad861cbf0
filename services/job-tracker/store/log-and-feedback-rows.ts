import type { AttemptOutcome, FinalState } from './instance-state.js';

/** A log line of a runner. */
export interface LogRow {
  id: string;
  attempt: number;
  at: number;
  level: 'DEBUG' | 'INFO' | 'WARN' | 'ERROR';
  text: string;
  truncated: boolean;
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
