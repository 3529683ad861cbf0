import { LtsError } from '../errors/lts-error.js';
import type { ListInstancesRequest } from '../grpc/generated/lts/v1/ListInstancesRequest.js';
import type { ListSchedulesRequest } from '../grpc/generated/lts/v1/ListSchedulesRequest.js';

/** The filters of a list of runs that servers before 0.25.0 ignore. */
export type NewerFilters = Pick<ListInstancesRequest, 'limit_key' | 'failure_state' | 'in_backoff' | 'min_duration'>;

export function hasNewerFilter(request: NewerFilters): boolean {
  const { limit_key: key, failure_state: state, in_backoff: inBackoff, min_duration: minMs } = request;
  return Boolean(key || inBackoff || Number(minMs ?? 0) || (state && state !== 'FAILURE_STATE_UNSPECIFIED'));
}

/**
 * Returns a page of runs or schedules. Throws UNSUPPORTED if an older server has ignored a filter: a script that
 * cancels the listed items would otherwise cancel everything.
 */
export function requireFiltered<Page extends { filtered: boolean; all_filters_applied?: boolean }>(
  request: Pick<ListSchedulesRequest, 'text' | 'overdue' | 'by_next_time' | 'failing' | 'follower'> & NewerFilters,
  page: Page,
): Page {
  if (hasNewerFilter(request) && !page.all_filters_applied) throw tooOld('0.25.0');
  const isNew = Boolean(request.failing || request.follower);
  if (page.filtered || !(isNew || request.text || request.overdue || request.by_next_time)) return page;
  throw tooOld(isNew ? '0.22.0' : '0.14.0');
}

function tooOld(version: string): LtsError {
  return new LtsError(
    'UNSUPPORTED',
    `this search needs JobTrackers and gateways of version ${version} or newer; update them`,
  );
}
