import { toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { ExplainInstanceResponse__Output } from '../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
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

/** Returns a search for the run that outlasts an outage, as the wait for its end does. */
export function runFinder(deps: CallDeps, run: RunName): (signal: AbortSignal) => Promise<AwaitedRun> {
  return async (signal) => {
    for (let tries = 0; ; tries++) {
      try {
        return await findRun(deps, run, signal);
      } catch (error) {
        const { reason } = toLtsError(error);
        if (!isRetryable(reason) && !(isStored(run) && reason === 'INSTANCE_NOT_FOUND')) throw error;
      }
      await deps.clock.sleep(backoffMs(tries, 50, 1_000), signal);
    }
  };
}

export async function findRun(deps: CallDeps, run: RunName, signal?: AbortSignal): Promise<AwaitedRun> {
  const name = checkJobName(run);
  // Only a call that waits tells an ignored duplicate from a job that has not arrived.
  const request = { ...name, without_payload: true, ...(isStored(run) && { wait: 1 }) };
  const id = name.instance_id || (await readInstance(deps, request, signal)).instance_id;
  return { id, nodeGroup: name.node_group ?? '', isStored: isStored(run) };
}

const isStored = (run: RunName): boolean => (run as { outcome?: string }).outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY';

export async function readAttempts(deps: CallDeps, run: RunName): Promise<Attempt[]> {
  const { id } = await findRun(deps, run);
  return (await callOwner(deps, 'AdminService/ListAttempts', { instance_id: id }, timeoutMs)).attempts;
}

export function explainRun(deps: CallDeps, run: RunName): Promise<Explanation> {
  return callOwner(deps, 'AdminService/ExplainInstance', checkJobName(run), timeoutMs);
}

export async function countRuns(deps: CallDeps, group: string): Promise<GroupCounts> {
  groupCheck(group, 'node_group');
  const { queues } = await callOwner(deps, 'AdminService/ListQueues', { node_group: group }, timeoutMs);
  const { waiting = 0, ready = 0, executing = 0, workers = 0 } = queues[0] ?? {};
  return { waiting, ready, executing, workers };
}
