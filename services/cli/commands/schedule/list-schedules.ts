import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ListSchedulesRequest } from '../../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { summaryOf } from '../../../../shared/schedule/lists/schedule-summary.ts';
import type { Column } from '../../output/columns.ts';
import type { ClientHandler } from '../../command.ts';
import type { listSchedulesOptions } from './options.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { formatTime } from '../../output/output.ts';
import { printPages } from '../../output/print-pages.ts';
import { firesAt, scheduleState } from './describe-schedule.ts';
import { originalTaskId } from '../../../../shared/job/names/shown-task-id.ts';

const columns: readonly Column<Schedule__Output>[] = [
  ['task id', ({ job }) => job?.task_id ?? ''],
  ['original id', ({ job }) => originalTaskId(job), 'rareText'],
  ['group', ({ job }) => job?.node_group ?? ''],
  ['type', ({ job }) => job?.type ?? ''],
  ['state', scheduleState],
  ['fires', ({ job }) => firesAt(job)],
  ['next', (schedule) => formatTime(schedule.next_fire_time) + (summaryOf(schedule).isNextSkipped ? ' (skipped)' : '')],
  ['last', (schedule) => formatTime(summaryOf(schedule).lastAt)],
  ['runs', (schedule) => summaryOf(schedule).runs],
  ['deleted', ({ ended_at: at }) => (at > 0 ? formatTime(at) : ''), 'rare'],
  ['open periods', ({ open_periods: open }) => open.join(', '), 'rareText'],
  ['title', ({ job }) => job?.title ?? '', 'rareText'],
  ['owner', ({ owner }) => owner, 'rareText'],
];

/** lts schedule list: lists schedules, sorted by group and task. */
export const listSchedules: ClientHandler<ValuesOf<typeof listSchedulesOptions>> = async ({
  options,
  target,
  output,
}) => {
  const filter: ListSchedulesRequest = {
    ...groupFilter(options.group),
    state: options.state === undefined ? 'SCHEDULE_STATE_UNSPECIFIED' : `SCHEDULE_STATE_${options.state}`,
    text: options.text ?? '',
    by_next_time: options.next,
    overdue: options.overdue,
    with_jobs: output.isJson,
  };
  await printPages(output, { columns, limit: options.limit }, async (place) => {
    const page = await target.call('ScheduleService/ListSchedules', { ...filter, ...place });
    return { items: page.schedules, next_page_token: page.next_page_token };
  });
  return 'ok';
};
