/*
 * The run of a job with shards survives the loss of its worker even with `on_worker_loss: FAIL`, since it mostly waits.
 * Its hooks must still run at most once, so a later attempt fails where an earlier one may have been in a hook.
 */
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { attemptsOf } from '../parts/find-instance.js';
import type { OwnerCalls } from '../parts/owner-calls.js';
import type { RunParts } from '../parts/run-parts.js';
import { DoNotRetry } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';

type Context = Pick<RunnerContext, 'attempt' | 'instanceId' | 'signal'> & { parts: RunParts; calls: OwnerCalls };

/** Throws if a hook that is due now may have begun in an attempt that was lost or interrupted. */
export async function refuseLostHook(context: Context, job: Job__Output, hook: 'before' | 'after'): Promise<void> {
  const { attempt, instanceId, signal, parts, calls } = context;
  if (attempt === 1 || job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL') return;
  const lost = (await attemptsOf(calls, signal, instanceId)).findLast(
    ({ outcome, started_at: startedAt }) =>
      outcome === 'ATTEMPT_OUTCOME_LOST' || (outcome === 'ATTEMPT_OUTCOME_INTERRUPTED' && startedAt > 0),
  );
  if (lost === undefined) return;
  // `after` begins only when the last shard has ended.
  if (hook === 'after') for await (const shard of parts.list([])) if (shard.ended_at > lost.ended_at) return;
  throw new DoNotRetry(
    `attempt ${lost.attempt} was lost or interrupted, and may have called the hook ${hook}; with on_worker_loss FAIL it is not called again. Check its effects, then go on with "lts job retry ${instanceId} --only-failed"`,
  );
}
