import { hasReplayMark, withoutMarkLines } from '../../../../shared/workflow/replay-mark.ts';
import { demandsPeriods } from '../placement-rule.ts';
import { endCauseOf } from '../../../../shared/job/ends/end-cause.ts';
import { outcomeOf } from './codes.ts';
import { hookMarkIn } from '../../../../shared/shards/hook-mark.ts';
import { dueOf } from '../waits-for.ts';
import type { AttemptRow, Dismissal, InstanceRow } from '../status-store.ts';
import { namesOf } from '../task-key.ts';
import { policyOf } from './policy-text.ts';
import { type RunStateColumns, runStateOf } from './run-state-columns.ts';

type Plain = 'seq' | 'nodeGroup' | 'taskId' | 'type' | 'priority' | 'attempts' | 'retryTimes' | 'lostTimes';

/** The columns of an instance that both stores have in the same form. */
export interface InstanceColumns
  extends Pick<InstanceRow, Plain | 'createdAt' | 'dueAt' | 'scheduledAt' | 'endedAt'>, RunStateColumns {
  isAsleep?: number | boolean | null;
  /** A JSON list. */
  unseen?: string | null;
  /** A JSON object. */
  signalTimes?: string | null;
  policy: string | null;
  worker: string | null;
  /** Worker and start of the running attempt, or of the one with which the instance has ended. */
  lastWorker: string | null;
  assignedAt: number | null;
  message: string | null;
  /** The whole of a large message. Lists lack it. */
  result?: string | null;
  endCause: number | null;
  inBackoff: number | boolean | null;
  /** A JSON object. */
  dismissal: string | null;
  skipsHandlers: number | boolean | null;
  job: Buffer | null;
}

/** Builds a row. A search converts 20,000 in one call, and copying them by rest and spread would double its time. */
export function toInstanceRow(
  data: InstanceColumns,
  { id, state, blocked }: Pick<InstanceRow, 'id' | 'state' | 'blocked'>,
): InstanceRow {
  const policy = policyOf(data.policy);
  const row: InstanceRow = {
    seq: data.seq,
    id,
    nodeGroup: data.nodeGroup,
    taskId: data.taskId,
    type: data.type,
    priority: data.priority,
    state,
    blocked,
    titled: policy.titled,
    createdAt: data.createdAt,
    dueAt: data.dueAt,
    scheduledAt: data.scheduledAt,
    endedAt: data.endedAt,
    attempts: data.attempts,
    retryTimes: data.retryTimes,
    lostTimes: data.lostTimes,
    worker: data.worker ?? '',
    message: data.result ?? data.message ?? '',
    job: data.job ?? undefined,
  };
  const endCause = endCauseOf({ end_cause: data.endCause, state });
  if (endCause !== undefined) row.endCause = endCause;
  if (policy.occurrence !== undefined) row.occurrence = policy.occurrence;
  if (policy.waitNumber !== undefined) row.waitNumber = policy.waitNumber;
  if (policy.origin !== undefined) row.origin = policy.origin;
  if (policy.inherited !== undefined) row.inherited = policy.inherited;
  if (policy.fromType !== undefined) row.fromType = policy.fromType;
  if (policy.handlers !== undefined) row.handlers = policy.handlers;
  if (data.skipsHandlers) row.skipsHandlers = true;
  if (policy.inheritsAtMostOnce) row.inheritsAtMostOnce = true;
  if (policy.maxParallel !== undefined) row.maxParallel = policy.maxParallel;
  if (policy.step) row.step = true;
  if (policy.erased) row.erased = true;
  if (data.lastWorker !== null) row.lastAttempt = { worker: data.lastWorker, assignedAt: data.assignedAt ?? 0 };
  if (data.unseen && data.unseen !== '[]') row.unseenSignals = JSON.parse(data.unseen) as string[];
  if (data.signalTimes) row.signalTimes = JSON.parse(data.signalTimes) as Record<string, number>;
  if (policy.limitKey !== undefined) row.limitKey = policy.limitKey;
  if (policy.marks !== undefined) row.marks = policy.marks;
  if (policy.placement && demandsPeriods(policy.placement)) row.mayHavePeriod = true;
  if (policy.passesMessages) row.passesMessages = true;
  if (data.inBackoff) row.inBackoff = true;
  if (data.dismissal) row.dismissal = JSON.parse(data.dismissal) as Dismissal;
  if (data.isAsleep) row.isAsleep = true;
  const hookMark = data.checkpoint && hookMarkIn(data.checkpoint);
  if (hookMark) row.hookMark = hookMark;
  if (data.checkpoint && hasReplayMark(data.checkpoint)) row.hasReplayMark = true;
  return Object.assign(
    row,
    namesOf(data.taskId, data.scheduledAt),
    dueOf(data.dueAt, data.scheduledAt),
    runStateOf(data.checkpoint ? { checkpoint: withoutMarkLines(data.checkpoint), signals: data.signals } : data),
  );
}

/** The columns of an attempt. */
export interface AttemptColumns extends Omit<AttemptRow, 'outcome' | 'endCause' | 'truncated' | 'lateOutcome'> {
  outcome: number | null;
  endCause: number | null;
  truncated: number | boolean;
  lateOutcome: number | null;
}

export function toAttemptRow(data: AttemptColumns): AttemptRow {
  const outcome = outcomeOf(data.outcome);
  const endCause = endCauseOf({ end_cause: data.endCause, outcome });
  return { ...data, outcome, endCause, truncated: Boolean(data.truncated), lateOutcome: outcomeOf(data.lateOutcome) };
}
