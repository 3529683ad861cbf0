import { toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { ExplainInstanceResponse__Output } from '../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
import type { GetInstanceRequest } from '../../../shared/grpc/generated/lts/v1/GetInstanceRequest.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { groupCheck } from '../../../shared/job/job-names.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { checkJobName, type RunName } from './check-requests.ts';
import { type AwaitedRun, isRetryable, readInstance } from './wait-for-end.ts';

/** An attempt of a run. */
export type Attempt = Attempt__Output;
/** The state of a run, and the causes of its wait. */
export type Explanation = ExplainInstanceResponse__Output;
/** The numbers of the live runs and the workers of a group. */
export type GroupCounts = Pick<Queue__Output, 'waiting' | 'ready' | 'executing' | 'workers'>;

const timeoutMs = 10_000;

/** Returns the run to wait for. An id needs no read, because the wait follows it. */
export async function findAwaited(deps: CallDeps, run: RunName, signal: AbortSignal): Promise<AwaitedRun> {
  const { instance_id: id, node_group: nodeGroup = '' } = checkJobName(run);
  if (id) return { id, nodeGroup, isStored: isStored(run), followsSubmit: true };
  return searchRun(deps, run, { follow_submit: true }, signal);
}

/** Finds a run through an outage, as the wait for its end does. */
export async function searchRun(
  deps: CallDeps,
  run: RunName,
  fields: Pick<GetInstanceRequest, 'follow_submit'>,
  signal: AbortSignal,
): Promise<AwaitedRun> {
  const name = checkJobName(run);
  // Only a call that waits tells an ignored duplicate from a job that has not arrived.
  const request = { ...name, ...fields, without_payload: true, wait: name.request_id ? 1 : 0 };
  for (let tries = 0; ; tries++) {
    try {
      const { instance_id: id } = await readInstance(deps, request, signal);
      return { id, nodeGroup: name.node_group ?? '', isStored: isStored(run) };
    } catch (error) {
      const { reason } = toLtsError(error);
      if (!isRetryable(reason) && !(isStored(run) && reason === 'INSTANCE_NOT_FOUND')) throw error;
    }
    await deps.clock.sleep(backoffMs(tries, 50, 1_000), signal);
  }
}

/** Returns the id of the run that does the work of a submit. */
export async function findRunId(deps: CallDeps, run: RunName): Promise<string> {
  return (await readInstance(deps, { ...checkJobName(run), without_payload: true, follow_submit: true })).instance_id;
}

/** Makes a call about a run. If its id names none, repeats the call for the run that the submit has led to. */
export async function followingSubmit<T>(deps: CallDeps, run: RunName, call: (run: RunName) => Promise<T>): Promise<T> {
  try {
    return await call(run);
  } catch (error) {
    if (toLtsError(error).reason !== 'INSTANCE_NOT_FOUND') throw error;
    const { instance_id: id, request_id: requestId, node_group: group } = checkJobName(run);
    if (!id && !requestId) throw error;
    return call({ instance_id: await findRunId(deps, run), node_group: group });
  }
}

const isStored = (run: RunName): boolean => (run as { outcome?: string }).outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY';

export async function readAttempts(deps: CallDeps, run: RunName): Promise<Attempt[]> {
  const id = await findRunId(deps, run);
  return (await callOwner(deps, 'AdminService/ListAttempts', { instance_id: id }, timeoutMs)).attempts;
}

export function explainRun(deps: CallDeps, run: RunName): Promise<Explanation> {
  return followingSubmit(deps, run, (name) =>
    callOwner(deps, 'AdminService/ExplainInstance', checkJobName(name), timeoutMs),
  );
}

export async function countRuns(deps: CallDeps, group: string): Promise<GroupCounts> {
  groupCheck(group, 'node_group');
  const { queues } = await callOwner(deps, 'AdminService/ListQueues', { node_group: group }, timeoutMs);
  const { waiting = 0, ready = 0, executing = 0, workers = 0 } = queues[0] ?? {};
  return { waiting, ready, executing, workers };
}
