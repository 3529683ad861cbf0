import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { WorkerPin__Output } from '../../../../../shared/grpc/generated/lts/v1/WorkerPin.ts';
import { refuse } from '../../../../../shared/job/field-checks.ts';
import { inheritedBy } from '../../../core/history/inherited.ts';
import { placementOf } from '../../../core/admit/placement-of.ts';
import { policyOfRerun, repeatedState } from '../../../core/history/repeated-state.ts';
import type { OwedStore } from '../../../core/history/owed-parts.ts';
import type { RunPolicy } from '../../../store/queue-rows.ts';
import { mayRun } from '../../../core/dispatch/choose-worker.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import { shardRuleOf } from '../../../core/reads/fitting-workers.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { checkJob } from '../../../../../shared/job/check-job.ts';
import { jobFor } from '../../../core/reads/run-periods.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';
import type { ManualRun } from '../firing/scheduler.ts';
import type { TriggerOrder } from './trigger-order.ts';

type ManualJob = Pick<ManualRun, 'job' | 'policy'>;

/**
 * Returns the job and policy of a manual run, where they differ from those of its schedule.
 *
 * @param find reads the schedule with its job
 */
export async function manualJob(
  order: TriggerOrder,
  find: () => Promise<ScheduleRow>,
  directory: WorkerDirectory,
): Promise<ManualJob> {
  const { nodeGroup, taskId, extParams, payload, given, pin, scheduledTime, nominal = scheduledTime } = order;
  const otherParams = Object.keys(extParams).length > 0;
  if (!otherParams && payload === undefined && given === undefined && nominal === scheduledTime && !pin)
    return { job: undefined };
  const row = await find();
  const stored = decodeJob(row.job ?? Buffer.alloc(0));
  const params = { ...stored.ext_params, ...extParams };
  checkJob({ task_id: taskId, node_group: nodeGroup, ext_params: params, payload });
  const bytes = encodeJob({
    ...stored,
    ...given,
    ...(order.isSample && { sample: true }),
    ...(otherParams ? { ext_params: params } : {}),
    ...(payload === undefined ? {} : { payload, whole_payload: false }),
  });
  const job = nominal === scheduledTime ? bytes : jobFor(bytes, nominal);
  return pin ? pinnedJob(row, job, pin, directory.ofGroup(nodeGroup).all) : { job };
}

/** Returns what the rerun of a scheduled run takes over from the runs that it repeats. */
export async function takenOver(
  store: OwedStore,
  { given, nodeGroup }: TriggerOrder,
  policy: RunPolicy,
): Promise<Pick<ManualRun, 'runState' | 'policy'>> {
  if (given === undefined) return {};
  const job = { ...given, node_group: nodeGroup };
  const runState = await repeatedState(store, job);
  const own = policyOfRerun(policy, runState, await inheritedBy(store, job, runState));
  return { runState, ...(own !== policy && { policy: own }) };
}

/**
 * Returns the job and policy of a run that only one worker may run. Throws INVALID_ARGUMENT unless that worker can,
 * because a run that waits for a misspelt node would hold up its schedule.
 */
function pinnedJob(row: ScheduleRow, bytes: Buffer, pin: WorkerPin__Output, workers: Iterable<Worker>): ManualJob {
  const [own, node] = [decodeJob(bytes), pin.node_id];
  if (own.workflow) refuse('node_id', node, 'a workflow has no node; give a placement to its steps');
  const rule = own.sharding ? shardRuleOf(own) : placementOf(own);
  const named = [...workers].filter(
    ({ identity, available }) => identity.nodeId === node && (available || pin.process_id !== ''),
  );
  if (named.length === 0)
    refuse('node_id', node, `that worker of group ${row.nodeGroup} is drained or not connected; see "lts node list"`);
  if (!named.some((worker) => worker.runs(row.type) && mayRun(rule ?? {}, worker)))
    refuse('node_id', node, 'that worker has no runner for the job, or the placement excludes it');
  const job = encodeJob({
    ...own,
    pin,
    placement: { ...own.placement, nodes: [node], only_nodes: true, wait: false },
    sharding: own.sharding && { ...own.sharding, allocation: 'SHARD_ALLOCATION_UNSPECIFIED', loads: [] },
  });
  return { job, policy: { ...row.policy, placement: placementOf(decodeJob(job)) } };
}
