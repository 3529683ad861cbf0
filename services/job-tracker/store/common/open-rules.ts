/*
 * The rules that a run gets from its type. Its admit notes which ones the job leaves open, and fills them from any worker
 * that declares the type. Its first start fills them again from its own worker, in the same commit as the attempt. They
 * never change afterwards. The stored job stays as it was submitted, so a rerun gets the rules of its own time.
 */
import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { retryLawOf } from '../../../../shared/job/ends/retry-delay.ts';
import { type RuleName, ruleNames, setsRule } from '../../../../shared/job/rules/run-rules.ts';
import { type DeclaredRules, type JobRules, withoutZeroRules } from '../../../../shared/job/rules/type-rules.ts';
import { isJobPart } from '../../../../shared/workflow/batches.ts';
import type { RunPolicy } from '../queue-rows.ts';

/** The bits of `RunPolicy.open`. They are stored, so they must not change. */
const openRules: Readonly<Record<RuleName, number>> = {
  max_retry_times: 1,
  retry_policy: 2,
  execution_timeout: 4,
  on_worker_loss: 8,
  max_lost: 16,
};
export const allRulesOpen = 31;
/** A further bit: the run is below an at-most-once run, or is one whose shards do the work. */
const underAtMostOnce = 32;

export const defaultMaxLost = 3;

const fail = 'ON_WORKER_LOSS_FAIL';

/** The members of a policy or a row that hold the rules which its job does not set. */
export type FilledRules = Pick<RunPolicy, 'fromType' | 'inheritsAtMostOnce'>;

/** Returns `RunPolicy.open` of a new run. */
export function openRulesOf(job: Job__Output, isUnderAtMostOnce: boolean): number {
  if (job.wait) return 0;
  let open = 0;
  for (const name of ruleNames) if (!setsRule(job, name)) open |= openRules[name];
  const inherits = isUnderAtMostOnce && !setsRule(job, 'on_worker_loss');
  if (job.workflow) return inherits ? underAtMostOnce : 0;
  if (job.on_worker_loss === fail) return (open & ~openRules.max_retry_times) | (job.sharding ? underAtMostOnce : 0);
  return open | (inherits ? underAtMostOnce : 0);
}

/** Whether the parts that a run adds inherit at-most-once. A workflow and a run with shards only pass it on. */
export function passesAtMostOnce(policy: Partial<RunPolicy>): boolean {
  const { open = 0, failOnLoss = false } = policy;
  const onlyPasses = (open & (underAtMostOnce | openRules.on_worker_loss)) === underAtMostOnce;
  return failOnLoss || onlyPasses || filledFields(policy)?.on_worker_loss === fail;
}

/** The last result, which many runs in a row may share. */
let last: { policy: RunPolicy; rules: DeclaredRules; filled: RunPolicy } | undefined;

/** Returns the policy with these rules of its type, or the same object if that changes nothing. */
export function withTypeRules(policy: RunPolicy, rules: DeclaredRules | undefined): RunPolicy {
  if (rules === undefined) return policy;
  if (last?.policy !== policy || last.rules !== rules)
    last = { policy, rules, filled: withHandlers(policy.open ? fill(policy, rules) : policy, rules) };
  return last.filled;
}

function withHandlers(policy: RunPolicy, { handlers }: DeclaredRules): RunPolicy {
  const getsNone = policy.parent !== undefined && !isJobPart(policy);
  return getsNone || isDeepStrictEqual(handlers, policy.handlers) ? policy : { ...policy, handlers };
}

function fill(policy: RunPolicy, rules: JobRules): RunPolicy {
  const { open = 0 } = policy;
  const isOpen = (name: RuleName): boolean => (open & openRules[name]) !== 0;
  let fromType: JobRules | undefined;
  for (const name of ruleNames)
    if (rules[name] !== undefined && isOpen(name)) Object.assign((fromType ??= {}), { [name]: rules[name] });
  const maxRetryTimes = isOpen('max_retry_times') ? (rules.max_retry_times ?? 0) : policy.maxRetryTimes;
  const mayInherit = (open & underAtMostOnce) !== 0 && isOpen('on_worker_loss') && rules.on_worker_loss === undefined;
  const inheritsAtMostOnce = (mayInherit && maxRetryTimes === 0) || undefined;
  if (inheritsAtMostOnce === policy.inheritsAtMostOnce && isDeepStrictEqual(fromType, policy.fromType)) return policy;
  const filled: RunPolicy = { ...policy, maxRetryTimes, fromType, inheritsAtMostOnce };
  if (isOpen('retry_policy')) filled.retry = rules.retry_policy && retryLawOf(rules.retry_policy);
  // The other rules of a job with shards apply to each shard, which gets them from the task of its run.
  if (policy.placement?.cut) return filled;
  if (isOpen('execution_timeout')) filled.timeoutMs = rules.execution_timeout ?? 0;
  if (isOpen('on_worker_loss')) filled.failOnLoss = inheritsAtMostOnce ?? rules.on_worker_loss === fail;
  if (isOpen('max_lost')) filled.maxLost = rules.max_lost ?? defaultMaxLost;
  return filled;
}

/** Returns the fields that a run has in addition to those of its stored job, if there are any. */
export function filledFields({ fromType, inheritsAtMostOnce }: FilledRules): JobRules | undefined {
  return inheritsAtMostOnce ? { ...fromType, on_worker_loss: fail } : fromType;
}

/** Returns the job of a row as its workers get it. */
export function jobWithRules(row: FilledRules & { job?: Buffer | undefined }): Job__Output {
  return Object.assign(decodeJob(row.job ?? Buffer.alloc(0)), filledFields(row));
}

/** Whether a run is at-most-once, by its job or by the rules that it was given. */
export function isAtMostOnce(job: Job__Output, run: FilledRules): boolean {
  return (filledFields(run)?.on_worker_loss ?? job.on_worker_loss) === fail;
}

/** Returns the job of a schedule. In one that gets no rules from its type, a rule of 0 means the same as none. */
export function jobOfSchedule({ open }: RunPolicy, bytes: Buffer): Job__Output {
  return open === undefined ? withoutZeroRules(decodeJob(bytes)) : decodeJob(bytes);
}
