import { GroupSet } from '../../../../../shared/access/group-set.ts';
import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import type { ListSchedulesRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { ListSchedulesResponse } from '../../../../../shared/grpc/generated/lts/v1/ListSchedulesResponse.ts';
import type { Calendars } from '../calendars/calendars.ts';
import type { GroupChoice } from '../../../store/group-choice.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { chosenGroups } from '../../../core/reads/chosen-groups.ts';
import { failingSchedules } from './failing-schedules.ts';
import { type SearchClock, searchReads } from '../../../core/reads/paging.ts';
import { fromPageToken, toListedSchedule, toPageToken } from './schedule-views.ts';
import { TextSearch } from '../../../core/reads/text-search.ts';
import { type JobTexts, schedulesWithTexts } from '../../../core/reads/titles.ts';
import { listed, withJobs } from '../../../core/reads/with-jobs.ts';
import { pageSize } from '../../../../../shared/grpc/pages.ts';

type Store = WithStatus<
  | 'listSchedules'
  | 'listNextSchedules'
  | 'findSchedule'
  | 'listInstances'
  | 'findInstance'
  | 'findJobs'
  | 'listByIds'
  | 'findDeletions'
>;

/** Delay from which a fire is overdue. */
const lateMs = 60_000;

const states: Readonly<Record<string, ScheduleRow['state']>> = {
  SCHEDULE_STATE_ACTIVE: 'ACTIVE',
  SCHEDULE_STATE_SUSPENDED: 'SUSPENDED',
};

/** An order of schedules. Only its last page is short. */
interface Order {
  read: (token: string, limit: number) => Promise<ScheduleRow[]>;
  tokenOf: (row: ScheduleRow) => string;
}

/** Returns a page of the matching schedules. */
export async function listSchedules(
  { store, calendars, clock }: { store: Store; calendars: Pick<Calendars, 'allShown'>; clock: SearchClock },
  request: ListSchedulesRequest__Output,
  now: number,
  withOpenPeriods: Iterable<string> = [],
): Promise<ListSchedulesResponse> {
  const limit = pageSize(request.page_size, 100, 1_000);
  const groups = chosenGroups(request.node_group, request.node_groups);
  const state = states[request.state];
  const { failing, follower } = request;
  const isByTime = !failing && (request.by_next_time || request.overdue);
  const filtered = isByTime || failing || request.text + follower !== '';
  if (isByTime && state === 'SUSPENDED') return { schedules: [], filtered };
  const order = isByTime
    ? byTime(store, groups, request.overdue ? now - lateMs : Infinity)
    : failing
      ? among(await failingSchedules(store, groups, withOpenPeriods), state)
      : byName(store, groups, state);
  const chosen = new GroupSet((groups || '*').split(','));
  const wanted = new TextSearch(request.text);
  // Whole jobs contain their texts, so only a search needs these before.
  const needsTexts = request.text !== '' || !request.with_jobs;
  const found: ScheduleRow[] = [];
  let token = request.page_token;
  for (const size of searchReads(limit, clock)) {
    const rows = await order.read(token, size);
    const ofGroups = rows.filter(
      ({ nodeGroup, policy }) => chosen.has(nodeGroup) && (follower === '' || policy.followers?.includes(follower)),
    );
    const read: (ScheduleRow & Partial<JobTexts>)[] = needsTexts ? await schedulesWithTexts(store, ofGroups) : ofGroups;
    found.push(
      ...read.filter((row) =>
        wanted.isIn(
          row.taskId,
          row.originalTaskId ?? '',
          row.type,
          row.nodeGroup,
          row.title ?? '',
          row.description ?? '',
        ),
      ),
    );
    const isCut = read.length < ofGroups.length;
    const last = isCut ? read.at(-1) : rows[size - 1];
    token = last === undefined ? '' : order.tokenOf(last);
    if (token === '' || isCut || found.length >= limit) break;
  }
  const first = found.slice(0, limit);
  const shown = request.with_jobs
    ? await withJobs(first, ({ nodeGroup, taskId }) => store.status.findSchedule(nodeGroup, taskId))
    : first;
  const last = shown.at(-1);
  return {
    schedules: (await calendars.allShown(shown)).map((row) => listed(toListedSchedule(row), row)),
    next_page_token: last !== undefined && shown.length < found.length ? order.tokenOf(last) : token,
    filtered,
  };
}

function byName(store: Store, nodeGroup: GroupChoice, state: ScheduleRow['state'] | undefined): Order {
  return {
    read: (token, limit) => store.status.listSchedules({ nodeGroup, state, after: fromPageToken(token), limit }),
    tokenOf: toPageToken,
  };
}

function among(rows: readonly ScheduleRow[], state: ScheduleRow['state'] | undefined): Order {
  // No name has a space, which sorts before all their characters.
  const nameOf = (row: Pick<ScheduleRow, 'nodeGroup' | 'taskId'>): string => `${row.nodeGroup} ${row.taskId}`;
  const sorted = rows
    .filter((row) => row.state === (state ?? row.state))
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  return {
    read: async (token, limit) => {
      const after = fromPageToken(token);
      return sorted.filter((row) => after === undefined || nameOf(row) > nameOf(after)).slice(0, limit);
    },
    tokenOf: toPageToken,
  };
}

function byTime(store: Store, nodeGroup: GroupChoice, before: number): Order {
  return {
    read: async (token, limit) => {
      if (!/^(\d{1,16}\/\d{1,16})?$/.test(token))
        throw invalidField('page_token', `page_token is ${quoted(token)}; use next_page_token of the page before`);
      const [nextAt = 0, sched = 0] = token.split('/').map(Number);
      const rows = await store.status.listNextSchedules(nodeGroup, { nextAt, sched }, limit);
      return rows.filter((row) => (row.nextAt ?? Infinity) < before);
    },
    tokenOf: ({ nextAt, sched }) => `${nextAt}/${sched}`,
  };
}
