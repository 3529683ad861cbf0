import { LtsError } from '../errors/lts-error.js';
import type { ListSchedulesRequest } from '../grpc/generated/lts/v1/ListSchedulesRequest.js';

/**
 * Returns a page of runs or schedules. Throws UNSUPPORTED if an older server has ignored a filter: a script that
 * cancels the listed items would otherwise cancel everything.
 */
export function requireFiltered<Page extends { filtered: boolean }>(
  request: Pick<ListSchedulesRequest, 'text' | 'overdue' | 'by_next_time' | 'failing' | 'follower'>,
  page: Page,
): Page {
  const isNew = Boolean(request.failing || request.follower);
  if (page.filtered || !(isNew || request.text || request.overdue || request.by_next_time)) return page;
  throw new LtsError(
    'UNSUPPORTED',
    `this search needs JobTrackers and gateways of version ${isNew ? '0.22.0' : '0.14.0'} or newer; update them`,
  );
}
