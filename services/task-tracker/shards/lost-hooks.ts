/*
 * The run of a job with shards survives the loss of its worker even with `on_worker_loss: FAIL`, since it mostly waits.
 * Its hooks must still run at most once, so a later attempt fails where an earlier one may have been in a hook. An attempt
 * stores a mark before its wait, and another before `after` (`shared/shards/hook-mark.ts`). For one without a mark, such
 * as that of an older worker, the ends of the shards decide.
 */
import { noteCause } from '../run/noted-cause.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { attemptsOf } from '../parts/find-instance.ts';
import type { JobContext } from '../run/job-context.ts';
import { DoNotRetry } from '../run/outcome.ts';

type Context = Pick<JobContext, 'attempt' | 'instanceId' | 'signal' | 'parts' | 'calls' | 'hookMark' | 'markHook'>;

/** Throws if `before`, which is due now, may have begun in an attempt that was lost or interrupted. */
export async function refuseLostBefore(context: Context, job: Job__Output): Promise<void> {
  if (job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL') return;
  const lost = (await cutAttempts(context)).findLast(mayHaveBegun);
  if (lost !== undefined) throw lostHookError(context, 'before', lost);
}

/**
 * Runs the wait for the shards, and resolves when `after` may be called. Throws if it may have begun before.
 *
 * @param shards names of the shards after whose end the hook begins
 */
export async function waitForAfter<T>(
  context: Context,
  job: Job__Output,
  shards: ReadonlySet<string>,
  wait: () => Promise<T>,
): Promise<T> {
  if (job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL') return wait();
  const lost = await lostInAfter(context, shards);
  if (lost !== undefined) {
    // A failure would cancel the parts that the hook has added.
    await wait();
    throw lostHookError(context, 'after', lost);
  }
  await context.markHook(false);
  const ended = await wait();
  context.signal.throwIfAborted();
  await context.markHook(true);
  return ended;
}

/** Finds an attempt that may have been in `after` when it was lost or interrupted. */
async function lostInAfter(context: Context, shards: ReadonlySet<string>): Promise<Attempt__Output | undefined> {
  const { attempt: marked = 0, hasBegun = false } = context.hookMark ?? {};
  const cut = await cutAttempts(context);
  const inHook = cut.find(({ attempt }) => hasBegun && attempt === marked);
  const unmarked = cut.findLast((each) => each.attempt > marked && mayHaveBegun(each));
  if (inHook !== undefined || unmarked === undefined) return inHook;
  let endedBefore = 0;
  for await (const { job, ended_at: endedAt } of context.parts.list([]))
    if (shards.has(job?.task_id ?? '') && endedAt > 0 && endedAt <= unmarked.ended_at) endedBefore++;
  return endedBefore < shards.size ? undefined : unmarked;
}

/** Lists the earlier attempts that were lost or interrupted, without those that keep the outcome of a hook. */
async function cutAttempts({ attempt, calls, signal, instanceId }: Context): Promise<Attempt__Output[]> {
  const attempts = attempt === 1 ? [] : await attemptsOf(calls, signal, instanceId);
  return attempts.filter(
    ({ outcome, endCause }) =>
      outcome === 'ATTEMPT_OUTCOME_LOST' ||
      (outcome === 'ATTEMPT_OUTCOME_INTERRUPTED' && endCause !== 'END_CAUSE_OUTCOME_KEPT'),
  );
}

function mayHaveBegun({ outcome, started_at: startedAt }: Attempt__Output): boolean {
  return outcome === 'ATTEMPT_OUTCOME_LOST' || startedAt !== 0;
}

function lostHookError(
  { instanceId, signal }: Context,
  hook: 'before' | 'after',
  { attempt }: Attempt__Output,
): DoNotRetry {
  noteCause(signal, 'END_CAUSE_HOOK_CUT_OFF');
  return new DoNotRetry(
    `a lost or interrupted attempt may have called the hook ${hook}, and on_worker_loss is FAIL; if attempt ${attempt} has had no effect, call it with "lts job retry ${instanceId} --force"`,
  );
}
