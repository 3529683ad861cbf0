import { maxSleepMs } from '../../../shared/job/run-state.js';
import { retryDelay } from '../../../shared/job/ends/retry-delay.js';
import type { AttemptOutcome } from '../store/instance-state.js';
import { isLastWait, onlyWaits, withLastWait, withOnlyWaits, withoutOnlyWaits } from '../store/only-waits.js';
import type { RunPolicy } from '../store/queue-rows.js';
import type { Finish, NextAttempt } from '../store/transitions.js';
import { withoutUnreadBy, withUnreadBy } from '../store/unread-payload.js';

/** The facts of a run that the decision depends on. */
export interface FinishedRun {
  id: string;
  attempt: number;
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
  /** INTERRUPTED, LOST: the outcome of the runner is kept, so that the next attempt need not call it. */
  isEndingKept?: boolean;
  /** LOST: this loss would be the last allowed one, but another suspect shared the worker, so it does not count. */
  wasJoined?: boolean;
  /** The schedule was deleted or suspended, so the instance gets no further attempt. */
  scheduleStopped?: boolean;
  /** FAILED, EXCEPTION: the incarnation of the worker, if it could not read the payload and another worker may. */
  unreadBy?: string | undefined;
}

/** Maximum delay of a retry that a runner may request. */
const maxRetryDelayMs = 366 * 86_400_000;

/**
 * Decides what becomes of an instance when an attempt ends.
 * - An instance that is being cancelled ends SUCCEEDED or FAILED if the runner reports SUCCESS or FAILED, otherwise
 *   CANCELLED.
 * - LATER and EXCEPTION use up a retry. A loss counts against max_lost. An interruption or a sleep uses up nothing.
 * - A payload that another worker may be able to read is handed over, which uses up nothing (`store/unread-payload.ts`).
 * - The last loss is not counted if the attempt was not kept apart (`dispatch/separation.ts`).
 * - A job that must not run twice ends LOST unless the attempt has certainly not begun, or the outcome of its runner is
 *   kept. Its next attempts then only wait for its parts (`store/only-waits.ts`), even if its schedule is deleted, and
 *   their losses count against max_lost.
 * - Any other instance whose schedule has stopped gets no further attempt: LATER and EXCEPTION end it FAILED, a loss
 *   LOST, an interruption or a sleep CANCELLED. But the store lets a hand-over and a sleep pass a suspension.
 */
export function decide(run: FinishedRun, outcome: AttemptOutcome, hints: EndHints, now: number): Finish['next'] {
  const { policy, retryTimes, lostTimes } = run;
  if (hints.unreadBy !== undefined && !run.cancelling && !hints.scheduleStopped)
    return { dueAt: now, retryTimes, lostTimes, isHandOver: true, policy: withUnreadBy(policy, hints.unreadBy) };
  if (policy.placement?.unreadBy === undefined) return decideByOutcome(run, outcome, hints, now);
  const unmarked = withoutUnreadBy(policy);
  const next = decideByOutcome({ ...run, policy: unmarked }, outcome, hints, now);
  return 'state' in next ? next : { policy: unmarked, ...next };
}

function decideByOutcome(run: FinishedRun, outcome: AttemptOutcome, hints: EndHints, now: number): Finish['next'] {
  const { policy, retryTimes, lostTimes } = run;
  const retryAt = hints.retryAt ?? 0;
  if (outcome === 'SUCCESS') return { state: 'SUCCEEDED' };
  if (outcome === 'FAILED') return { state: 'FAILED' };
  if (run.cancelling) return { state: 'CANCELLED' };
  const losses = outcome === 'LOST' && !hints.wasJoined ? lostTimes + 1 : lostTimes;
  if (policy.failOnLoss && hints.isEndingKept && (outcome === 'INTERRUPTED' || outcome === 'LOST')) {
    if (outcome === 'LOST' && losses >= policy.maxLost) return { state: 'LOST' };
    return attemptThatOnlyWaits(policy, { dueAt: now, retryTimes, lostTimes: losses, isHandOver: true }, hints);
  }
  const mayNotContinue = hints.scheduleStopped || isLastWait(policy);
  // A run that has begun keeps its place in its key while it moves to another worker.
  const hasNeverRun = hints.neverBegan && run.attempt === 1;
  const handOverFields = hasNeverRun ? {} : ({ isHandOver: true } as const);
  // After a retry or a sleep the runner is called again. So the run loses the mark "only waits", and the losses of that
  // wait, which would make it a suspect (`queue/loss-risk.ts`).
  const runnerCallFields = onlyWaits(policy) ? { policy: withoutOnlyWaits(policy), lostTimes: 0 } : {};
  switch (outcome) {
    case 'LATER':
    case 'EXCEPTION': {
      if (retryTimes >= policy.maxRetryTimes || mayNotContinue) return { state: 'FAILED' };
      const wished =
        outcome === 'LATER' && retryAt > 0
          ? Math.min(retryAt, now + maxRetryDelayMs)
          : now + retryDelay(policy.retry, retryTimes + 1, run.id);
      return { dueAt: Math.max(wished, now), retryTimes: retryTimes + 1, lostTimes, ...runnerCallFields };
    }
    case 'SLEEPS':
      if (mayNotContinue) return { state: 'CANCELLED' };
      return { dueAt: Math.max(retryAt || now + maxSleepMs, now), retryTimes, lostTimes, ...runnerCallFields };
    case 'LOST':
      if (policy.failOnLoss || losses >= policy.maxLost || mayNotContinue) return { state: 'LOST' };
      return { dueAt: now, retryTimes, lostTimes: losses, ...handOverFields };
    // A worker that reports CANCELLED although no cancel is stored has interrupted the run.
    case 'CANCELLED':
    case 'INTERRUPTED':
      if (policy.failOnLoss && !hints.neverBegan) return { state: 'LOST' };
      return mayNotContinue ? { state: 'CANCELLED' } : { dueAt: now, retryTimes, lostTimes, ...handOverFields };
  }
}

/** Returns the next attempt of an at-most-once run whose runner has ended. It only waits for the parts of the run. */
function attemptThatOnlyWaits(policy: FinishedRun['policy'], next: NextAttempt, hints: EndHints): NextAttempt {
  if (hints.scheduleStopped) return { ...next, outlivesSchedule: true, policy: withLastWait(policy) };
  return onlyWaits(policy) ? next : { ...next, policy: withOnlyWaits(policy) };
}
