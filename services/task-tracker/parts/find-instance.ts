import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { type EndCause, endCauseOf, isForDeletedRun } from '../../../shared/job/ends/end-cause.ts';
import { failForDeletedRun } from '../run/noted-cause.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { maxRepeats } from '../../../shared/job/repeats.ts';
import type { OwnerCalls } from './owner-calls.ts';

/** Id and group of a job. */
export interface JobRef {
  instance_id: string;
  node_group: string;
}

/**
 * Reads an instance without its payload. Returns undefined if it is in another group, since the tracker finds it by id
 * alone.
 */
export async function findInstance(
  calls: OwnerCalls,
  signal: AbortSignal,
  place: JobRef,
): Promise<Instance__Output | undefined> {
  const found = await calls
    .call(signal, 'AdminService/GetInstance', { ...place, without_payload: true })
    .catch(unlessNotFound);
  return found?.instance?.job?.node_group === place.node_group ? found.instance : undefined;
}

/** Returns a listed run with its whole result, if the list has only the beginning. */
export async function withWholeResult(
  calls: OwnerCalls,
  signal: AbortSignal,
  listed: Instance__Output,
): Promise<Instance__Output> {
  if (!listed.truncated || listed.state !== 'INSTANCE_STATE_SUCCEEDED') return listed;
  const place = { instance_id: listed.instance_id, node_group: listed.job?.node_group ?? '' };
  const { message, truncated } = (await findInstance(calls, signal, place)) ?? listed;
  return { ...listed, message, truncated };
}

type ListedAttempt = Attempt__Output & { endCause: EndCause | undefined };

/** Lists the attempts of a run. */
export async function attemptsOf(calls: OwnerCalls, signal: AbortSignal, id: string): Promise<ListedAttempt[]> {
  const { attempts } = await calls.call(signal, 'AdminService/ListAttempts', { instance_id: id });
  return attempts.map((each) => ({ ...each, endCause: endCauseOf(each) }));
}

/** Throws any error but INSTANCE_NOT_FOUND. */
export function unlessNotFound(error: unknown): undefined {
  if (toLtsError(error).reason !== 'INSTANCE_NOT_FOUND') throw error;
}

/** Yields the chain of runs that a job repeats, newest first, as far as they are kept. */
export async function* earlierRuns(
  { calls, signal }: { calls: OwnerCalls; signal: AbortSignal },
  { repeats, node_group }: Pick<Job__Output, 'repeats' | 'node_group'>,
): AsyncIterable<Instance__Output> {
  for (let id = repeats, depth = 0; id !== '' && depth < maxRepeats; depth++) {
    const run = await findInstance(calls, signal, { instance_id: id, node_group });
    if (run === undefined) return;
    yield run;
    id = run.job?.repeats ?? '';
  }
}

/** Fails a retry that has found no work to take over, if the retention has deleted a run of its chain. */
export async function requireEarlierRuns(
  context: { calls: OwnerCalls; signal: AbortSignal },
  job: Pick<Job__Output, 'repeats' | 'node_group'>,
): Promise<void> {
  if (job.repeats === '') return;
  for await (const run of earlierRuns(context, job))
    if (!run.job?.repeats || run.state === 'INSTANCE_STATE_SUCCEEDED' || isForDeletedRun(endCauseOf(run))) return;
  failForDeletedRun(context.signal);
}
