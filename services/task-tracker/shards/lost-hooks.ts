/*
 * The run of a job with shards survives the loss of its worker even with `on_worker_loss: FAIL`, since it mostly waits.
 * Its hooks must still run at most once, so a later attempt fails where an earlier one may have been in a hook. A worker
 * that stops says so if it was only waiting. For one that is lost, the ends of the shards decide.
 */
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { lostHookPrefix } from '../../../shared/shards/lost-hook.js';
import { keptEndingPrefix } from '../../../shared/workflow/kept-ending.js';
import { attemptsOf } from '../parts/find-instance.js';
import type { OwnerCalls } from '../parts/owner-calls.js';
import type { RunParts } from '../parts/run-parts.js';
import { DoNotRetry } from '../run/outcome.js';
import { RunAborted, type RunnerContext } from '../run/runner.js';

type Context = Pick<RunnerContext, 'attempt' | 'instanceId' | 'signal'> & { parts: RunParts; calls: OwnerCalls };

type Hook = 'before' | 'after';

const stoppedInWait = 'the worker stopped during the wait for the shards';

/** Waits for shards. A shutdown leaves a message which shows that `after` has not begun. */
export async function whileWaiting<T>({ signal }: Context, wait: () => Promise<T>): Promise<T> {
  try {
    return await wait();
  } catch (error) {
    if (!(signal.reason instanceof RunAborted) || signal.reason.why !== 'shutdown') throw error;
  }
  throw Object.assign(new Error(stoppedInWait), { stack: stoppedInWait });
}

function mayHaveBeenInHook({ outcome, started_at: startedAt, message }: Attempt__Output, hook: Hook): boolean {
  if (outcome !== 'ATTEMPT_OUTCOME_INTERRUPTED') return outcome === 'ATTEMPT_OUTCOME_LOST';
  if (startedAt === 0 || message.startsWith(keptEndingPrefix)) return false;
  // `before` is due again only if the stop came before the first shard was stored.
  return hook === 'before' || message !== stoppedInWait;
}

/**
 * Throws if a hook that is due now may have begun in an attempt that was lost or interrupted.
 *
 * @param shards names of the shards after whose end the hook begins
 */
export async function refuseLostHook(
  context: Context,
  job: Job__Output,
  hook: Hook,
  shards?: ReadonlySet<string>,
): Promise<void> {
  const { attempt, instanceId, signal, parts, calls } = context;
  if (attempt === 1 || job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL') return;
  const lost = (await attemptsOf(calls, signal, instanceId)).findLast((each) => mayHaveBeenInHook(each, hook));
  if (lost === undefined) return;
  if (shards)
    for await (const part of parts.list([]))
      if (shards.has(part.job?.task_id ?? '') && part.ended_at > lost.ended_at) return;
  throw new DoNotRetry(
    `${lostHookPrefix}${hook}, and on_worker_loss is FAIL; if attempt ${lost.attempt} has had no effect, call it with "lts job retry ${instanceId} --only-failed --force"`,
  );
}
