import { type CommitListener, FollowCommits } from '../../services/job-tracker/core/queue/follow-commits.ts';
import type { OwnedGroups } from '../../services/job-tracker/core/queue/owned-groups.ts';

/** Makes memory follow the commits of a test. Only the given listeners are called. */
export function followCommits(groups: OwnedGroups, listeners: Partial<CommitListener> = {}): FollowCommits {
  const nothing = (): void => undefined;
  return new FollowCommits(groups, {
    ready: nothing,
    dispatch: nothing,
    sendTask: nothing,
    cancelling: nothing,
    retryCancelled: nothing,
    keyHeld: nothing,
    keyHeldForParts: nothing,
    queuedEnded: nothing,
    mayNeedHandler: nothing,
    stepEnded: nothing,
    attemptEnded: nothing,
    waitsUntil: nothing,
    resultOwed: nothing,
    runs: { admitted: nothing, ended: nothing, waiting: nothing, active: nothing },
    counter: { count: nothing, started: nothing, ended: nothing },
    ...listeners,
  });
}
