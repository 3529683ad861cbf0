import { LtsError } from '../errors/lts-error.js';
import type { ListInstancesRequest } from '../grpc/generated/lts/v1/ListInstancesRequest.js';
import type { ListSchedulesRequest } from '../grpc/generated/lts/v1/ListSchedulesRequest.js';

/**
 * Returns a page of runs or schedules. Throws UNSUPPORTED if an older server has ignored a filter: a script that
 * cancels the listed items would otherwise cancel everything.
 */
export function requireFiltered<Page extends { filtered: boolean; filtered_by_key?: boolean }>(
  request: Pick<ListSchedulesRequest, 'text' | 'overdue' | 'by_next_time' | 'failing' | 'follower'> &
    Pick<ListInstancesRequest, 'limit_key'>,
  page: Page,
): Page {
  if (request.limit_key && !page.filtered_by_key) throw tooOld('0.25.0');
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
