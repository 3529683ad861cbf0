import { arrivalWaitMs } from '../../../../shared/access/rpc-table.ts';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { GetInstanceRequest__Output } from '../../../../shared/grpc/generated/lts/v1/GetInstanceRequest.ts';
import type { GetInstanceResponse } from '../../../../shared/grpc/generated/lts/v1/GetInstanceResponse.ts';
import { isId, timeOfId } from '../../../../shared/ids.ts';
import { realMonotonic } from '../../../../shared/time/clock.ts';
import type { IgnoredSubmit, WithStatus } from '../../store/status-store.ts';
import type { RequestIds } from '../admit/request-ids.ts';
import { requestKeyOf } from '../admit/request-key.ts';
import { getInstance, type WaitDeps } from './find-instance.ts';

type FollowDeps = WaitDeps & { store: WithStatus<'findRequests'>; requestIds: Pick<RequestIds, 'resolve'> };

/** Maximum age of an id whose job is awaited. It covers the transaction around the insert, and unequal clocks. */
const maxNewIdAgeMs = 60_000;
const [firstPauseMs, maxPauseMs] = [25, 200];

/**
 * Answers GetInstance with `follow_submit`: waits briefly for a job that may still be in an outbox, and returns the run
 * that absorbed a duplicate. A run that exists costs no further read.
 */
export async function followSubmit(
  deps: FollowDeps,
  request: GetInstanceRequest__Output,
): Promise<GetInstanceResponse> {
  const { clock } = deps;
  const began = realMonotonic(clock);
  const holdMs = mayArrive(request, clock.now()) ? arrivalWaitMs : 0;
  const elapsedMs = (): number => Math.floor(realMonotonic(clock) - began);
  // The wait for the job counts towards the wait for its end.
  const read = (named: GetInstanceRequest__Output): Promise<GetInstanceResponse> =>
    getInstance(deps, named.wait > 0 ? { ...named, wait: Math.max(0, named.wait - elapsedMs()) } : named);
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    try {
      return await read(await deps.requestIds.resolve(request));
    } catch (error) {
      if (!['INSTANCE_NOT_FOUND', 'DUPLICATE_IGNORED'].includes(toLtsError(error).reason)) throw error;
      const ignored = await findIgnored(deps, request);
      if (ignored) return read({ ...request, instance_id: await absorbingIdOf(deps, ignored) });
      if (elapsedMs() >= holdMs) throw error;
    }
    await clock.sleep(Math.max(1, Math.min(pauseMs, holdMs - elapsedMs())));
  }
}

/** A request id has no age. Reads use it to ask whether work was submitted, so only a wait holds for it. */
function mayArrive({ instance_id: id, request_id: requestId, wait }: GetInstanceRequest__Output, now: number): boolean {
  return isId(id) ? Math.abs(now - timeOfId(id)) < maxNewIdAgeMs : requestId !== '' && wait > 0;
}

async function findIgnored(
  { store }: FollowDeps,
  { instance_id: id, request_id: requestId, node_group: group }: GetInstanceRequest__Output,
): Promise<IgnoredSubmit | undefined> {
  if (requestId === '') return id === '' ? undefined : store.status.findIgnored(id);
  const rows = await store.status.findRequests([requestKeyOf(group, requestId)]);
  return rows.find(({ first }) => first === 'duplicate');
}

/** Throws DUPLICATE_IGNORED if no stored run does the work. The result of another type would be misread. */
async function absorbingIdOf({ store }: FollowDeps, { existingId, type }: IgnoredSubmit): Promise<string> {
  const run = await store.status.findInstance({ id: existingId });
  if (run?.type === type) return run.id;
  const other = run ? 'a job of another type' : 'a schedule, or a run that is no longer kept,';
  throw new LtsError('DUPLICATE_IGNORED', `the job was ignored and has no run: ${other} had its task_id`);
}
