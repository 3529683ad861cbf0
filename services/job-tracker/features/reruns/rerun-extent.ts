import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { hasSavedWork, type ObstacleStore } from '../../core/history/done-work.ts';
import { choosesSteps } from './rerun-of.ts';

/** The states of a run that may have done a part of its work. */
const unfinishedStates: readonly InstanceState[] = ['FAILED', 'LOST', 'CANCELLED'];

/**
 * Returns the request for one run, in which `only_failed` says whether its rerun keeps the work that is done. Unless the
 * caller has chosen, it does. Throws INVALID_ARGUMENT if a new payload leaves that open.
 */
export async function withExtent(
  store: ObstacleStore,
  row: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RetryJobsRequest__Output> {
  const hasChosen = request.from_start || request.only_failed || choosesSteps(request);
  if (hasChosen || !unfinishedStates.includes(row.state)) return request;
  if (request.payload === undefined) return { ...request, only_failed: true };
  if (!(await hasSavedWork(store, row.id))) return request;
  throw new LtsError(
    'INVALID_ARGUMENT',
    `run ${row.id} has done some of its work with the old payload; give --only-failed to keep that work, or --from-start to repeat it`,
  );
}
