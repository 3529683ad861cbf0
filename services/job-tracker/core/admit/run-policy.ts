import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { retryLawOf } from '../../../../shared/job/ends/retry-delay.ts';
import { keyDepthOf } from '../../../../shared/workflow/passed-root.ts';
import { defaultMaxLost, openRulesOf, withTypeRules } from '../../store/common/open-rules.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';
import { placementOf } from './placement-of.ts';
import { counterOf, storedKeyOf } from '../../store/key-store.ts';

/**
 * Returns the run policy of a job: the fields that decide about retries and timeouts, without the rules of its type.
 *
 * @param isUnderAtMostOnce whether the run that adds it is at-most-once
 */
export function policyOf(job: Job__Output, isUnderAtMostOnce = job.root_run?.under_at_most_once === true): RunPolicy {
  const policy: RunPolicy = {
    maxRetryTimes: job.max_retry_times ?? 0,
    timeoutMs: job.execution_timeout ?? 0,
    maxLost: job.max_lost ?? defaultMaxLost,
    failOnLoss: job.on_worker_loss === 'ON_WORKER_LOSS_FAIL',
    open: openRulesOf(job, isUnderAtMostOnce),
    // The limits of a job with shards apply to each shard. The run itself can always continue on another worker.
    ...(job.sharding ? { timeoutMs: 0, maxLost: 1_000, failOnLoss: false } : {}),
    ...(job.workflow ? { maxLost: 1_000, failOnLoss: false } : {}),
  };
  if (job.retry_policy) policy.retry = retryLawOf(job.retry_policy);
  // A workflow needs its own scheduled time for the ids of its steps in other groups. It reads the root's time from its
  // job.
  if (job.root_run && !job.workflow) policy.rootTime = job.root_run.scheduled_time;
  if (job.followers.length > 0) policy.followers = job.followers;
  if (job.title !== '' || job.description !== '' || job.original_task_id) policy.titled = true;
  if (job.limit_key !== '') policy.limitKey = counterOf(storedKeyOf(job.limit_key), keyDepthOf(job.root_run));
  if (job.start_within > 0) policy.startWithinMs = job.start_within;
  if (job.max_debounce > 0) policy.maxDebounceMs = job.max_debounce;
  if (job.passes_messages) policy.passesMessages = 'first';
  const placement = placementOf(job);
  if (placement !== undefined) policy.placement = placement;
  return isUnderAtMostOnce ? withTypeRules(policy, {}) : policy;
}
