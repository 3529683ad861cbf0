import { maxSleepMs } from '../../../../shared/job/run-state.ts';
import { retryDelay } from '../../../../shared/job/ends/retry-delay.ts';
import type { AttemptOutcome } from '../../store/instance-state.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';
import type { Finish } from '../../store/transitions.ts';

/** The facts of a run that the decision depends on. */
export interface FinishedRun {
  id: string;
  attempt: number;
  dueAt: number;
  isAhead: boolean;
  policy: RunPolicy;
  retryTimes: number;
  lostTimes: number;
  cancelling: boolean;
}

/** Further facts about the end of an attempt. */
export interface EndHints {
  /** LATER: when the runner wants the retry. 0 or unset: the job's retry policy decides. SLEEPS: its end. */
  retryAt?: number;
  /** INTERRUPTED: the attempt has certainly not begun. */
  neverBegan?: boolean;
  /** With `neverBegan`: the task was sent ahead, and no result will come under its number. */
  isReturned?: boolean;
  /** With `isReturned`: the run waits until this time, instead of keeping its place in the queue. */
  heldUntil?: number | undefined;
  /** INTERRUPTED, LOST: the outcome of an at-most-once runner is kept, so that the next attempt need not call it. */
  isEndingKept?: boolean;
  /** LOST: this loss would be the last allowed one, but another suspect shared the worker, so it does not count. */
  wasJoined?: boolean;
  /** The schedule was deleted or suspended, so the instance gets no further attempt. */
  scheduleStopped?: boolean;
  /** FAILED, EXCEPTION: the `readerId` of the worker, if it could not read the payload and another worker may. */
  unreadBy?: string | undefined;
  /** FAILED: the members of the payload that the worker would have dropped. */
  unknownMembers?: readonly string[] | undefined;
}

/** Maximum delay of a retry that a runner may request. */
const maxRetryDelayMs = 366 * 86_400_000;

/**
 * Decides what becomes of an instance when an attempt ends.
 * - An instance that is being cancelled ends SUCCEEDED or FAILED if the runner reports SUCCESS or FAILED, otherwise
 *   CANCELLED.
 * - LATER and EXCEPTION use up a retry. A loss counts against max_lost. An interruption or a sleep uses up nothing.
 * - A payload that another worker may be able to read is handed over, which uses up nothing.
 * - A returned task is no attempt, and keeps its place in the queue. The loss of a task that was sent ahead is not counted.
 * - The last loss is not counted if the attempt was not kept apart (`dispatch/separation.ts`).
 * - A job that must not run twice ends LOST unless the attempt has certainly not begun, or the outcome of its runner is
 *   kept. Its next attempts then only wait for its parts, even if its schedule is deleted, and their losses count
 *   against max_lost.
 * - Any other instance whose schedule has stopped gets no further attempt: LATER and EXCEPTION end it FAILED, a loss
 *   LOST, an interruption or a sleep CANCELLED. But the store lets a hand-over and a sleep pass a suspension.
 */
export function decide(run: FinishedRun, outcome: AttemptOutcome, hints: EndHints, now: number): Finish['next'] {
  const { policy, retryTimes, lostTimes } = run;
  const atOnce = { dueAt: now, retryTimes, lostTimes };
  const handOver = { ...atOnce, isHandOver: true } as const;
  if ((hints.unreadBy ?? hints.unknownMembers) !== undefined && !run.cancelling && !hints.scheduleStopped)
    return handOver;
  if (outcome === 'SUCCESS') return { state: 'SUCCEEDED' };
  if (outcome === 'FAILED') return { state: 'FAILED' };
  if (run.cancelling) return { state: 'CANCELLED' };

  if (hints.isReturned && !hints.scheduleStopped)
    return { ...atOnce, dueAt: hints.heldUntil ?? Math.min(run.dueAt, now), isReturned: true };

  const losses = outcome === 'LOST' && !hints.wasJoined && !run.isAhead ? lostTimes + 1 : lostTimes;
  if (outcome === 'LOST' && losses >= policy.maxLost) return { state: 'LOST' };
  if (hints.isEndingKept && (outcome === 'INTERRUPTED' || outcome === 'LOST'))
    return { ...handOver, lostTimes: losses, ...(hints.scheduleStopped && { outlivesSchedule: true }) };

  const isLastAttempt = hints.scheduleStopped || policy.marks?.isLastWait;
  // A run that has begun keeps its place in its key while it moves to another worker.
  const again = hints.neverBegan && run.attempt === 1 ? atOnce : handOver;
  // Losses during a wait for parts would make the runner a suspect (`queue/loss-risk.ts`).
  const runnerLosses = policy.marks?.onlyWaits ? 0 : lostTimes;
  const retryAt = hints.retryAt ?? 0;
  switch (outcome) {
    case 'LATER':
    case 'EXCEPTION': {
      if (retryTimes >= policy.maxRetryTimes || isLastAttempt) return { state: 'FAILED' };
      const wished =
        outcome === 'LATER' && retryAt > 0
          ? Math.min(retryAt, now + maxRetryDelayMs)
          : now + retryDelay(policy.retry, retryTimes + 1, run.id);
      return { dueAt: Math.max(wished, now), retryTimes: retryTimes + 1, lostTimes: runnerLosses };
    }
    case 'SLEEPS':
      if (isLastAttempt) return { state: 'CANCELLED' };
      return { dueAt: Math.max(retryAt || now + maxSleepMs, now), retryTimes, lostTimes: runnerLosses };
    case 'LOST':
      return policy.failOnLoss || isLastAttempt ? { state: 'LOST' } : { ...again, lostTimes: losses };
    // A worker that reports CANCELLED although no cancel is stored has interrupted the run.
    case 'CANCELLED':
    case 'INTERRUPTED':
      if (policy.failOnLoss && !hints.neverBegan) return { state: 'LOST' };
      return isLastAttempt ? { state: 'CANCELLED' } : again;
  }
}
