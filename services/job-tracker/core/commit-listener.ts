import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { addsShardsInTurns, announceChange, announceStep } from './dispatch/announce-step.ts';
import { freshResult, resultTaskOf } from './feedback/fresh-result.ts';
import type { Execution } from './queue/owned-groups.ts';
import type { CommitListener } from './queue/follow-commits.ts';
import { batchOf, isJobPart } from '../../../shared/workflow/batches.ts';
import type { CoreCallbacks } from './core-callbacks.ts';
import type { Core } from './wire.ts';

/** Passes each committed change of a run to the components that act on it. */
export function commitListener(
  { groups, directory, delivery, counter }: Pick<Core, 'groups' | 'directory' | 'delivery' | 'counter'>,
  { attemptEnded, scheduledRuns, announcedHandlers }: CoreCallbacks,
  wired: () => Core,
): CommitListener {
  const wake = (runId: string | undefined): void => {
    if (runId !== undefined) announceChange(directory, groups.executions.get(runId));
  };
  return {
    ready: (group, row) => wired().dispatcher.putInReadySet(group, row),
    dispatch: (group) => wired().dispatcher.dispatch(group),
    sendTask: (execution, reservation, job, state) => {
      if (delivery.hasReceivers) execution.resultTask = resultTaskOf(job);
      wired().dispatcher.sendTask(execution, reservation, job, state);
    },
    cancelling: (execution) => {
      directory.cancel(execution);
      wired().runParts.cancelling(execution);
      if (execution.type === builtInTypes.workflow) wired().cancelledRuns.add(execution);
    },
    retryCancelled: (group, id) => {
      wired().runParts.retryCancelled(group, id);
      wired().cancelledRuns.add({ id, nodeGroup: group.name });
    },
    keyHeld: () => wired().keyHolds.check(),
    keyHeldForParts: (hold) => wired().keyHolds.live.add(hold),
    queuedEnded: (id) => wake(wired().runParts.runOf(id)),
    mayNeedHandler: (nodeGroup, id, execution) => announcedHandlers().mayNeedHandler(nodeGroup, id, execution),
    stepEnded: (step, ...end) => {
      if (!isJobPart(step.policy)) announceStep(groups, directory, step, ...end);
    },
    attemptEnded: (execution, isRetried) => {
      directory.ofGroup(execution.nodeGroup)[isRetried ? 'failed' : 'passed'](execution);
      directory.ended(execution);
      attemptEnded(execution, isRetried);
      if (wakesItsRun(groups, execution)) wake(execution.policy.parent);
    },
    waitsUntil: (partition, at) => wired().dueTimer.dueAt(partition, at),
    resultOwed: (group, id, execution, finish) => {
      delivery.owed(group, execution && finish && freshResult(execution, finish, group));
      wired().resultWatches.owed(group, id);
    },
    runs: phaseListener({ scheduledRuns, announcedHandlers }, wired),
    counter,
  };
}

/** Passes the phases of each run to the components that follow them. */
function phaseListener(
  { scheduledRuns, announcedHandlers }: Pick<CoreCallbacks, 'scheduledRuns' | 'announcedHandlers'>,
  wired: () => Core,
): CommitListener['runs'] {
  return {
    admitted: (admit) => wired().runEnds.admitted(admit),
    ended: (id, last) => {
      wired().runEnds.ended(id, last);
      const stopping = wired().runParts.ended(id);
      // This follows `runParts`, which counts a step as running until its own parts have stopped.
      wired().keyHolds.ended(id, last === undefined);
      announcedHandlers().ended(id);
      if (stopping === undefined) scheduledRuns().ended(id);
      else void stopping.then(() => scheduledRuns().ended(id));
    },
    waiting: (id, sleeps) => scheduledRuns().waiting(id, sleeps),
    active: (id) => scheduledRuns().active(id),
  };
}

/** Whether the run of a part must hear that this attempt has ended. Steps have reports of their own. */
function wakesItsRun({ runningParts, executions }: Core['groups'], { policy }: Execution): boolean {
  const { parent, step, origin } = policy;
  if (parent === undefined || (step && !isJobPart(policy))) return false;
  const isBusy = runningParts.has(parent, batchOf(policy) && origin);
  const run = executions.get(parent);
  return !isBusy || run?.givesPartsInTurns === true || addsShardsInTurns(run);
}
