import { flowMember } from '../../../../shared/job/job-fields.ts';
import type { AttemptEnd } from '../../store/transitions.ts';
import { tagOf } from '../../../../shared/job/job-tree.ts';
import type { FinalState } from '../../store/instance-state.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { WorkerDirectory } from './worker-directory.ts';
import type { WorkerSession } from './worker-session.ts';

/**
 * Reports the end of a step to the worker that runs its workflow, so that the next step begins at once. Nothing depends on
 * the arrival: the worker also lists the steps from time to time.
 */
export function announceStep(
  { executions }: Pick<OwnedGroups, 'executions'>,
  directory: Pick<WorkerDirectory, 'find' | 'touched'>,
  { id, policy: { parent = '' } }: Pick<Execution, 'id' | 'policy'>,
  state: FinalState,
  { message, endCause }: AttemptEnd,
): void {
  const session = sessionOf(executions.get(parent), directory);
  if (session === undefined) return;
  session.stepEnded({
    parent,
    instance_id: id,
    state: `INSTANCE_STATE_${state}`,
    message,
    end_cause: endCause ?? 'END_CAUSE_ORDINARY',
  });
  directory.touched(session);
}

/** Asks the worker of a run to list its steps or parts: a user has changed them, or the last one may have ended. */
export function announceChange(directory: Pick<WorkerDirectory, 'find' | 'touched'>, run: Execution | undefined): void {
  const session = sessionOf(run, directory);
  if (run === undefined || session === undefined) return;
  session.partsChanged(run.id);
  directory.touched(session);
}

const flowTag = tagOf(flowMember);

/** Whether a run with shards adds them as others end, so that it must hear of each end. Only then does it demand the tag. */
export function addsShardsInTurns(run: Execution | undefined): boolean {
  return run?.policy.placement?.tags?.includes(flowTag) === true;
}

/** Returns the session of a run's worker, if that runs workflows. Other workers do not know these reports. */
function sessionOf(run: Execution | undefined, directory: Pick<WorkerDirectory, 'find'>): WorkerSession | undefined {
  const worker = run && directory.find(run.worker);
  return worker?.runsWorkflows === true ? worker.session : undefined;
}
