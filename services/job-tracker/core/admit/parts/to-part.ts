import { invalidField, LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { asPartOf, decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { leaseMsOf } from '../../dispatch/polling/poll-incarnation.ts';
import { requireConfirmed } from '../../dispatch/require-confirmed.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import { ownsParts } from '../../queue/running-parts.ts';
import type { RunPolicy } from '../../../store/queue-rows.ts';
import type { Admit } from '../../../store/transitions.ts';
import { partKey } from '../../../store/task-key.ts';
import { batchOf, isJobPart } from '../../../../../shared/workflow/batches.ts';
import { hashedPartIdOf, partIdOf } from '../../../../../shared/workflow/part-id.ts';
import { passesAtMostOnce } from '../../../store/common/open-rules.ts';
import { policyOf } from '../run-policy.ts';
import { toAdmit } from '../to-admit.ts';
import { keyBelow } from './part-key.ts';
import { forEachOfRun } from '../../../../../shared/workflow/step-items.ts';

/** Priorities have 32 bits. */
const firstPriority = -(2 ** 31);
const lastPriority = 2 ** 31 - 1;

/**
 * Converts a part to the transition that stores it. Throws PARENT_OVER unless the attempt that adds it is the current
 * one.
 *
 * @param knownResult result that the part had in the run that its run repeats, or the signal that it waits for
 */
export function toPart(
  job: Job__Output,
  bytes: Buffer,
  partition: number,
  now: number,
  groups: Pick<OwnedGroups, 'executions' | 'isInDoubt'>,
  knownResult?: string,
): Admit {
  const adder = adderOf(job, groups);
  const part = toPartOf(adder, job, bytes, partition, now, knownResult);
  if (!sharesPolls(adder, job)) return part;
  return { ...part, priority: job.priority ?? Math.max(adder.priority - 1, firstPriority) };
}

/**
 * Whether a worker that polls cannot ask for this part without asking for further runs like its own. Such a part goes
 * first, or the whole backlog would begin and wait, each run in a thread or process.
 */
function sharesPolls(adder: Execution, job: Job__Output): boolean {
  const isAlike = (job.type || 'default') === (adder.type || 'default');
  return isAlike && ownsParts(adder) && leaseMsOf(adder.worker.incarnation) !== undefined;
}

/** The run that adds a part. */
export type Adder = Pick<Execution, 'id' | 'priority' | 'scheduledAt'> & {
  policy: Partial<RunPolicy>;
};

/** Returns the run to which the parts of an adder belong. */
export function runIdOf(adder: Adder): string {
  return ownsParts(adder) ? adder.id : (adder.policy.parent ?? adder.id);
}

/** Like `toPart`, without the check of the attempt. */
export function toPartOf(
  adder: Adder,
  job: Job__Output,
  bytes: Buffer,
  partition: number,
  now: number,
  knownResult?: string,
): Admit {
  const isStep = job.parent?.step === true;
  const runId = runIdOf(adder);
  const addedBy = runId === adder.id ? undefined : adder.id;
  const isAtMostOnce = adder.policy.open !== undefined && passesAtMostOnce(adder.policy);
  const stored = asPartOf(withAtMostOnceMark(bytes, job, isAtMostOnce), {
    runId,
    repeats: job.parent?.repeats ?? '',
    knownResult,
    isStep,
    addedBy,
  });
  // A part with a known result can run on any node.
  const placed = knownResult === undefined || !job.placement ? job : { ...decodeJob(bytes), placement: null };
  const idOf = isInBatchOfPart(adder, job) ? hashedPartIdOf : partIdOf;
  const admit = toAdmit(placed, idOf(runId, job.task_id), stored, partition, now, false);
  // The parts of a run that was stored before types had rules keep their meaning too.
  if (adder.policy.open === undefined) admit.policy = { ...policyOf(placed, false), open: undefined };
  else if (isAtMostOnce || job.root_run?.under_at_most_once) admit.policy = policyOf(placed, isAtMostOnce);
  if (job.parent?.max_parallel && batchOf(job.parent) && !addedBy) admit.policy.maxParallel = job.parent.max_parallel;
  // Workers in other languages name no root run.
  if (!job.workflow) admit.policy.rootTime ??= adder.policy.rootTime ?? adder.scheduledAt;
  admit.policy.limitKey = isStep && knownResult === undefined ? keyOfStep(adder, job, admit.policy) : undefined;
  if (job.parent?.occurrence) admit.policy.occurrence = job.parent.occurrence;
  admit.policy.waitNumber = addedBy ? adder.policy.waitNumber : job.shard ? 1 : job.parent?.wait_number || undefined;
  admit.policy.origin = addedBy ? adder.policy.origin : job.parent?.origin || undefined;
  if (isStep && job.workflow) {
    admit.policy.basePriority = job.priority ?? adder.policy.basePriority ?? adder.priority;
    if (forEachOfRun(job.workflow)) admit.policy.hasItems = true;
  }
  return {
    ...admit,
    ...(job.wait && knownResult !== undefined && { dueAt: now }),
    clientId: true,
    taskId: partKey(runId, job.task_id),
    priority: job.priority ?? priorityOf(adder, isStep && !isJobPart(job.parent)),
    replaceOnExist: false,
    policy: partPolicy(admit.policy, runId, isStep || undefined),
  };
}

/** Notes in the job whether its adder is at-most-once, so that it also inherits that in another group, or retried alone. */
function withAtMostOnceMark(bytes: Buffer, { root_run: root }: Job__Output, isAtMostOnce: boolean): Buffer {
  if (!root || isAtMostOnce === Boolean(root.under_at_most_once)) return bytes;
  return Buffer.concat([bytes, encodeJob({ root_run: { ...root, under_at_most_once: isAtMostOnce } })]);
}

/** Whether a part belongs to a batch of a run that is itself a part of a batch. */
export function isInBatchOfPart(adder: Adder, { parent }: Job__Output): boolean {
  return isJobPart(adder.policy) && batchOf(parent) !== undefined;
}

function keyOfStep(adder: Adder, job: Job__Output, own: RunPolicy): string | undefined {
  // Waits, and the parts that record holds and decisions, do no work.
  const isRecord = job.trigger_time > 0 && !isJobPart(job.parent);
  if (job.wait || isRecord || !ownsParts(adder)) return undefined;
  return keyBelow(adder.policy.limitKey, own.limitKey);
}

/**
 * Parts and items get a lower priority than their run, so that a large run does not hold up the group. Steps get a higher one, so
 * that a started workflow does not queue again for each step.
 */
function priorityOf(adder: Adder, isStep: boolean): number {
  if (adder.policy.hasItems) return Math.min((adder.policy.basePriority ?? adder.priority) + 1, lastPriority);
  if (isStep) return Math.max(adder.priority - 1, firstPriority);
  return ownsParts(adder) ? Math.min(adder.priority + 1, lastPriority) : adder.priority;
}

/** All fields of a policy but the parent; the type checker asks for new ones. */
const ownFields = Object.keys({
  maxRetryTimes: true,
  timeoutMs: true,
  maxLost: true,
  failOnLoss: true,
  retry: true,
  open: true,
  unbegunAttempts: true,
  wasLostAhead: true,
  fromType: true,
  handlers: true,
  inheritsAtMostOnce: true,
  maxParallel: true,
  placement: true,
  marks: true,
  rootTime: true,
  followers: true,
  titled: true,
  limitKey: true,
  startWithinMs: true,
  basePriority: true,
  hasItems: true,
  maxDebounceMs: true,
  occurrence: true,
  waitNumber: true,
  origin: true,
  inherited: true,
  erased: true,
  passesMessages: true,
} satisfies Record<Exclude<keyof RunPolicy, 'parent' | 'step'>, true>) as Exclude<keyof RunPolicy, 'parent' | 'step'>[];

let lastPolicy: RunPolicy | undefined;

/** The policy of a part. The parts of a run mostly have equal policies, and share one object. */
function partPolicy(own: RunPolicy, parent: string, step: true | undefined): RunPolicy {
  const last = lastPolicy;
  if (last?.parent === parent && last.step === step && ownFields.every((field) => last[field] === own[field]))
    return last;
  return (lastPolicy = { ...own, parent, step });
}

function adderOf(
  { parent, node_group: group }: Job__Output,
  groups: Pick<OwnedGroups, 'executions' | 'isInDoubt'>,
): Execution {
  const id = parent?.instance_id ?? '';
  const adder = groups.executions.get(id);
  const isCurrent = adder?.fence === parent?.fencing_token && adder?.finishing === false && !adder.cancelling;
  if (adder === undefined || !isCurrent)
    throw new LtsError('PARENT_OVER', `the attempt of run ${id} that adds the part is over, or is told to stop`);
  requireConfirmed(groups, adder);
  if (adder.nodeGroup !== group)
    throw invalidField('node_group', `node_group is ${group}; parts run in the group of their run`);
  return adder;
}
