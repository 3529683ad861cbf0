import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import type { ListSchedulesRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { ListSchedulesResponse } from '../../../../../shared/grpc/generated/lts/v1/ListSchedulesResponse.ts';
import { pageSize } from '../../../../../shared/grpc/pages.ts';
import { chosenGroups } from '../../../core/reads/chosen-groups.ts';
import { TextSearch } from '../../../core/reads/text-search.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { fromPageToken, toDeletedSchedule, toPageToken } from './schedule-views.ts';

/** Maximum number of schedules that one call reads. Each comes with its job. */
const maxRead = 100;
/** Maximum size of the jobs in one reply, because a message may have 4 MiB. */
const maxBytes = 2 * 1024 * 1024;

/** Returns a page of the deleted schedules that can be restored. */
export async function listDeleted(
  store: WithStatus<'listDeletedSchedules'>,
  request: ListSchedulesRequest__Output,
): Promise<ListSchedulesResponse> {
  const other = (['by_next_time', 'overdue', 'failing', 'follower'] as const).find((field) => request[field]);
  if (other !== undefined)
    throw invalidField(other, `${other} is for live schedules; leave it out, or choose another state`);
  const limit = Math.min(maxRead, pageSize(request.page_size, 100, 1_000));
  const groups = chosenGroups(request.node_group, request.node_groups);
  const read = await store.status.listDeletedSchedules(groups, fromPageToken(request.page_token), limit);
  let bytes = 0;
  const rows = request.with_jobs ? read.filter(({ job }, at) => (bytes += job.length) <= maxBytes || at === 0) : read;
  const wanted = new TextSearch(request.text);
  const last = rows.length < read.length || read.length === limit ? rows.at(-1) : undefined;
  return {
    schedules: rows
      .map((row) => toDeletedSchedule(row, request.with_jobs))
      .filter(({ job, state }) => {
        const texts = [job?.task_id, job?.type, job?.node_group, job?.title, job?.description];
        return state === 'SCHEDULE_STATE_DELETED' && wanted.isIn(...texts.map((text) => text ?? ''));
      }),
    next_page_token: last === undefined ? '' : toPageToken(last),
    filtered: request.text !== '',
  };
}
