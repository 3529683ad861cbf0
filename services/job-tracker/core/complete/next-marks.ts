import type { AttemptOutcome } from '../../store/instance-state.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';
import { type Marks, withMarks } from '../../store/run-marks.ts';
import type { Finish } from '../../store/transitions.ts';
import type { EndHints, FinishedRun } from './decide.ts';

/** Adds the new policy to a decision of `decide`, if the run continues with other marks. */
export function withNextMarks(
  next: Finish['next'],
  policy: RunPolicy,
  outcome: AttemptOutcome,
  hints: EndHints,
): Finish['next'] {
  if ('state' in next || next.isReturned) return next;
  const marked = withMarks(policy, changedMarks(policy.marks ?? {}, outcome, hints));
  return marked === policy ? next : { ...next, policy: marked };
}

/** Leaves the rules of a run to its next worker, if no attempt has called a runner so far. */
export function withRulesOpen(next: Finish['next'], { attempt, policy }: FinishedRun, hints: EndHints): Finish['next'] {
  const hasBegun = !hints.neverBegan && (hints.unreadBy ?? hints.unknownMembers) === undefined;
  if ('state' in next || next.isReturned || hasBegun || !policy.open || attempt > (policy.unbegunAttempts ?? 0) + 1)
    return next;
  return { ...next, policy: { ...(next.policy ?? policy), unbegunAttempts: attempt } };
}

/** Notes the loss of a task that was sent ahead, after which a late result may come. */
export function withLossAhead(next: Finish['next'], run: FinishedRun, outcome: AttemptOutcome): Finish['next'] {
  if ('state' in next || outcome !== 'LOST' || !run.isAhead) return next;
  return { ...next, policy: { ...(next.policy ?? run.policy), wasLostAhead: true } };
}

function changedMarks({ unreadBy = [], unknownMembers = [] }: Marks, outcome: AttemptOutcome, hints: EndHints): Marks {
  // A worker that knew the members but could not read them tries again, and then fails the run.
  if (hints.unknownMembers !== undefined)
    return { unknownMembers: [...new Set([...unknownMembers, ...hints.unknownMembers])].sort(), unreadBy: undefined };
  if (hints.unreadBy !== undefined) return { unreadBy: [...unreadBy, hints.unreadBy] };
  const callsRunnerAgain = outcome === 'LATER' || outcome === 'EXCEPTION' || outcome === 'SLEEPS';
  if (callsRunnerAgain) return { unreadBy: undefined, onlyWaits: undefined };
  if (!hints.isEndingKept) return { unreadBy: undefined };
  // The store remembers the deletion of a schedule only for one attempt.
  return { unreadBy: undefined, onlyWaits: true, ...(hints.scheduleStopped && { isLastWait: true }) };
}
