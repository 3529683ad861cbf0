import type { StartCheck } from '../../../shared/access/job-rights.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { SaveCheckpointRequest__Output } from '../../../shared/grpc/generated/lts/v1/SaveCheckpointRequest.js';
import type { SignalJobRequest__Output } from '../../../shared/grpc/generated/lts/v1/SignalJobRequest.js';
import { isId } from '../../../shared/ids.js';
import { builtInTypes } from '../../../shared/job/built-in-jobs.js';
import { refuse, whole } from '../../../shared/job/field-checks.js';
import { groupCheck } from '../../../shared/job/job-names.js';
import { checkStateValue, maxSignals, runStateSince, signalNameCheck } from '../../../shared/job/run-state.js';
import { liveStates } from '../../../shared/job/run-states.js';
import { awaitedSignal } from '../../../shared/job/wait.js';
import type { Admission } from '../admit/admission.js';
import type { ClusterView } from '../lead/cluster-view.js';
import { requireVersion } from '../lead/require-updated.js';
import type { CommitPipeline } from '../queue/commit-pipeline.js';
import type { FollowCommits } from '../queue/follow-commits.js';
import { partPages } from '../queue/part-pages.js';
import { requireConfirmed } from '../dispatch/require-confirmed.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import { type FindDeps, findBegun } from '../status/find-instance.js';
import type { Save, Signal, SignalOutcome } from '../store/run-state-store.js';
import { heldUntil } from '../store/schedule-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import type { OutcomeOf } from '../store/transitions.js';
import { requireStartAround } from './require-start-around.js';

export type RunStateDeps = FindDeps & {
  store: WithStatus<'listByIds'>;
  groups: Pick<OwnedGroups, 'executions' | 'isInDoubt'>;
  pipeline: CommitPipeline;
  follow: FollowCommits;
  admission: Pick<Admission, 'waitsAdmitted'>;
  view: Pick<ClusterView, 'older'>;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
};

/** Stores the checkpoint of an attempt. Throws ATTEMPT_OVER unless the store has it as the current one. */
export async function saveCheckpoint(deps: RunStateDeps, request: SaveCheckpointRequest__Output): Promise<void> {
  const { instance_id: id, node_group: nodeGroup, fencing_token: fence, sequence, value } = request;
  groupCheck(nodeGroup, 'node_group');
  if (!isId(id)) refuse('instance_id', id, 'use that of the task');
  whole(1, Number.MAX_SAFE_INTEGER, '')(fence, 'fencing_token');
  whole(1, Number.MAX_SAFE_INTEGER, '')(sequence, 'sequence');
  checkStateValue(value, 'value');
  const partition = deps.ownership.require(nodeGroup);
  requireVersion('a checkpoint', runStateSince, deps.view.older);
  requireConfirmed(deps.groups, deps.groups.executions.get(id));
  const { isCurrent } = await commit(deps, { kind: 'save', partition, nodeGroup, id, fence, sequence, value });
  if (!isCurrent)
    throw new LtsError(
      'ATTEMPT_OVER',
      `the attempt that saves is not the current one of run ${id} in group ${nodeGroup}`,
    );
}

/** Stores a signal in a run, and in the waits for it among its steps. Returns the id of the run. */
export async function signalJob(deps: RunStateDeps, request: SignalJobRequest__Output): Promise<string> {
  const { node_group: group, task_id: taskId, name, value } = request;
  groupCheck(group, 'node_group');
  signalNameCheck(false)(name, 'name');
  checkStateValue(value, 'value');
  deps.ownership.require(group);
  requireVersion('a signal', runStateSince, deps.view.older);
  const row = await findBegun(deps, request);
  const { id } = row;
  if (row.nodeGroup !== group)
    throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}; check the id and the group`);
  const refusal = (why: string): LtsError => new LtsError('NOT_CHANGEABLE', `run ${id} ${why}`);
  if (row.endedAt > 0) throw refusal(`has ended ${row.state}; it takes no signal`);
  // The caller probably means the earlier run.
  if (row.blocked || (request.instance_id === '' && row.dueAt === heldUntil))
    throw refusal(`waits behind another run of task ${taskId || row.taskId}; name that one by its id`);
  const job = jobOf(row);
  deps.checkStart?.(job);
  await requireStartAround(deps, row);
  if (job.wait && awaitedSignal(job.wait) !== name)
    throw refusal(job.wait.signal ? `waits for the signal ${job.wait.signal}, not ${name}` : 'waits for no signal');

  const { result, value: known } = await storeSignal(deps, row, { name, value, endsWait: Boolean(job.wait) });
  if (result === 'refused') throw refusal(`has ${job.wait ? 'passed its deadline' : 'ended'}; it takes no signal`);
  if (result === 'known' && known !== value) throw refusal(`has the signal ${name} with another value, which stays`);
  // Steps that are admitted from now on find the signal themselves.
  if (job.workflow) await deps.admission.waitsAdmitted();
  const isTaken = Boolean(job.workflow) && (await passOn(deps, row, { name, value, endsWait: true }));
  // A run has no room for the signals of all its items, and needs none for one that a wait has taken.
  if (result === 'full' && !isTaken)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `run ${id} has no room for the signal ${name}; a run can have ${maxSignals} signals with 64 KiB together`,
    );
  return id;
}

type SignalContent = Pick<Signal, 'name' | 'value' | 'endsWait'>;

/** Gives a signal to the steps that wait for it, also in inner workflows. Returns whether one has it. */
async function passOn(deps: RunStateDeps, workflow: InstanceRow, signal: SignalContent): Promise<boolean> {
  let isTaken = false;
  for await (const steps of partPages(deps.store, workflow, liveStates))
    for (const step of steps) {
      if (step.type === builtInTypes.workflow && (await passOn(deps, step, signal))) isTaken = true;
      if (step.type !== builtInTypes.wait) continue;
      const { wait } = jobOf(await deps.store.status.findInstance({ id: step.id }));
      if (wait?.signal !== signal.name) continue;
      const { result, value } = await storeSignal(deps, step, signal);
      isTaken ||= result === 'known' ? value === signal.value : result !== 'refused' && result !== 'full';
    }
  return isTaken;
}

/** Commits a signal, and lets a run that it wakes become ready. */
export async function storeSignal(
  deps: Pick<RunStateDeps, 'ownership' | 'pipeline' | 'follow' | 'clock'>,
  { id, nodeGroup }: Pick<InstanceRow, 'id' | 'nodeGroup'>,
  signal: SignalContent,
): Promise<SignalOutcome> {
  const [partition, at] = [deps.ownership.require(nodeGroup), deps.clock.now()];
  const outcome = await commit(deps, { kind: 'signal', partition, nodeGroup, id, ...signal, at });
  if (outcome.result === 'woke') deps.follow.woke(partition, at);
  return outcome;
}

export function jobOf(row: InstanceRow | undefined): Job__Output {
  return decodeJob(row?.job ?? Buffer.alloc(0));
}

function commit<T extends Save | Signal>({ pipeline }: Pick<RunStateDeps, 'pipeline'>, t: T): Promise<OutcomeOf<T>> {
  return new Promise((resolve, reject) =>
    pipeline.add(t, (outcome, error) => (error === undefined ? resolve(outcome) : reject(error)), t.value.length + 256),
  );
}
