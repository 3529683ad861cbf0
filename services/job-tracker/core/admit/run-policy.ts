import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { retryLawOf } from '../../../../shared/job/ends/retry-delay.ts';
import { keyDepthOf } from '../../../../shared/workflow/passed-root.ts';
import type { RunPolicy } from '../../store/queue-rows.ts';
import { placementOf } from './placement-of.ts';
import { counterOf, storedKeyOf } from '../../store/key-store.ts';

/** Returns the run policy of a job: the fields that decide about retries and timeouts. */
export function policyOf(job: Job__Output): RunPolicy {
  const policy: RunPolicy = {
    maxRetryTimes: job.max_retry_times,
    timeoutMs: job.execution_timeout,
    maxLost: job.max_lost ?? 3,
    failOnLoss: job.on_worker_loss === 'ON_WORKER_LOSS_FAIL',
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
  return policy;
}
