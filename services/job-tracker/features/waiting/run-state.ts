import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import type { JournalChange } from '../../store/journal-store.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SaveCheckpointRequest__Output } from '../../../../shared/grpc/generated/lts/v1/SaveCheckpointRequest.ts';
import type { SignalJobRequest__Output } from '../../../../shared/grpc/generated/lts/v1/SignalJobRequest.ts';
import { isId } from '../../../../shared/ids.ts';
import { refuse, whole } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { checkStateValue, maxSignals, signalNameCheck } from '../../../../shared/job/run-state.ts';
import { awaitedSignal } from '../../../../shared/job/wait.ts';
import { journalPrefix, mayRetryStep } from '../../../../shared/workflow/journal.ts';
import { hasLostPart, lostPartsText, requireConfirmed } from '../../core/dispatch/require-confirmed.ts';
import { type FindDeps, findBegun } from '../../core/reads/find-instance.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { requireStartAround } from '../../core/reads/require-start-around.ts';
import { commit, type PassDeps, passOn, storeSignal } from './pass-signals.ts';

export type RunStateDeps = FindDeps &
  PassDeps & {
    /** The check of the jobs that the caller may start. */
    checkStart?: StartCheck | undefined;
  };

/** Stores the checkpoint of an attempt. Returns false if a save before it is lost. Throws ATTEMPT_OVER unless it is the current attempt. */
export async function saveCheckpoint(
  deps: RunStateDeps,
  request: SaveCheckpointRequest__Output,
  journal?: JournalChange,
): Promise<boolean> {
  const { instance_id: id, node_group: nodeGroup, fencing_token: fence, sequence, value } = request;
  groupCheck(nodeGroup, 'node_group');
  if (!isId(id)) refuse('instance_id', id, 'use that of the task');
  whole(1, Number.MAX_SAFE_INTEGER, '')(fence, 'fencing_token');
  whole(1, Number.MAX_SAFE_INTEGER, '')(sequence, 'sequence');
  checkStateValue(value, 'value');
  const partition = deps.ownership.require(nodeGroup);
  requireConfirmed(deps.groups, deps.groups.executions.get(id));
  if (request.last_part && (await hasLostPart(deps, id, request.last_part)))
    throw new LtsError('ATTEMPT_OVER', `cannot save a checkpoint: ${lostPartsText}`);
  const { isCurrent, hasGap } = await commit(deps, {
    kind: 'save',
    partition,
    nodeGroup,
    id,
    fence,
    sequence,
    value,
    journal,
  });
  if (!isCurrent)
    throw new LtsError(
      'ATTEMPT_OVER',
      `cannot save a checkpoint: the attempt is not the current one of run ${id} in group ${nodeGroup}`,
    );
  const execution = deps.groups.executions.get(id);
  if (hasGap || execution?.fence !== fence) return !hasGap;
  execution.hasProgressed = true;
  execution.retriesStep = mayRetryStep(value);
  if (value.startsWith(journalPrefix)) execution.lostTimes = 0;
  return true;
}

/** Checks a signal or message, and returns its run, which may have ended. */
export async function findReceiver(deps: RunStateDeps, request: SignalJobRequest__Output): Promise<InstanceRow> {
  const { node_group: group, task_id: taskId, name, value } = request;
  groupCheck(group, 'node_group');
  signalNameCheck(false)(name, 'name');
  checkStateValue(value, 'value');
  deps.ownership.require(group);
  const row = await findBegun(deps, request);
  const { id } = row;
  if (row.nodeGroup !== group)
    throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}; check the id and the group`);
  if (row.endedAt > 0) return row;
  // The caller probably means the earlier run.
  if (row.blocked || (request.instance_id === '' && row.waitsFor === 'run'))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} waits behind another run of task ${taskId || row.taskId}; name that one by its id`,
    );
  deps.checkStart?.(jobOf(row));
  await requireStartAround(deps, row);
  return row;
}

/** Stores a signal in a run, and passes it on to its parts. Returns the id of the run. */
export async function signalJob(deps: RunStateDeps, request: SignalJobRequest__Output): Promise<string> {
  const row = await findReceiver(deps, request);
  const [{ name, value }, { id }, job] = [request, row, jobOf(row)];
  const refusal = (why: string): LtsError => new LtsError('NOT_CHANGEABLE', `run ${id} ${why}`);
  if (row.endedAt > 0) throw refusal(`has ended ${row.state}; it takes no signal`);
  if (job.wait && awaitedSignal(job.wait) !== name)
    throw refusal(job.wait.signal ? `waits for the signal ${job.wait.signal}, not ${name}` : 'waits for no signal');

  const { result, value: known } = await storeSignal(deps, row, { name, value, endsWait: Boolean(job.wait) });
  if (result === 'refused') throw refusal(`has ${job.wait ? 'passed its deadline' : 'ended'}; it takes no signal`);
  if (result === 'known' && known !== value) throw refusal(`has the signal ${name} with another value, which stays`);
  const isTaken = !job.wait && (await passOn(deps, row, { name, value, isForWaits: result === 'full' }));
  // A run has no room for the signals of all its items, and needs none for one that a wait has taken.
  if (result === 'full' && !isTaken)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `run ${id} has no room for the signal ${name}; a run can have ${maxSignals} signals with 64 KiB together, so send messages to a durable run`,
    );
  return id;
}

export function jobOf(row: InstanceRow | undefined): Job__Output {
  return decodeJob(row?.job ?? Buffer.alloc(0));
}
