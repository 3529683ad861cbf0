import type { JSX } from 'preact';
import { summaryOf } from '../../../../shared/schedule/lists/schedule-summary.ts';
import { useEffect } from 'preact/hooks';
import { firesWhen } from '../firing.ts';
import { ChangeAllButton } from '../components/all-schedules.tsx';
import { FirstSteps } from '../components/first-steps.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Field, FilterForm } from '../components/run-filters.tsx';
import { ScheduleActions } from '../components/schedule-actions.tsx';
import { type Column, Table } from '../components/table.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { chosenOrder, SortSelect } from '../lists/sort.tsx';
import { useWholeList } from '../lists/whole-list.ts';
import { addressOf, route, scheduleAddress, setQuery } from '../state/address.ts';
import { num, type Schedule } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { type Filter, isOverdue, scheduleChoices } from './choices.ts';
import { DayView } from './day.tsx';
import { isFailing, RecentRuns, recentRunsOf, ScheduleMark } from './recent-runs.tsx';
import { t } from '../texts/texts.ts';
import { zoneMark } from '../format.ts';
import { inputZone, viewerZone } from '../zones.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

const pageSize = 200;

function keyOf({ job }: Schedule): string {
  return `${job?.node_group} ${job?.task_id}`;
}

/** Ranks the state of a schedule: first those that need attention, then the suspended ones. */
function stateRank(schedule: Schedule, failing: ReadonlySet<string>): number {
  if (isOverdue(schedule) || failing.has(keyOf(schedule))) return 0;
  return schedule.state === 'SCHEDULE_STATE_ACTIVE' ? 2 : 1;
}

/** @param failing keys of the failing schedules, which only the order by state needs */
const columns = (failing: ReadonlySet<string> = new Set()): Column<Schedule>[] => [
  {
    name: 'state-cell',
    title: t.state,
    sort: { name: 'state', keyOf: (schedule) => stateRank(schedule, failing) },
    cell: (schedule) => <ScheduleMark schedule={schedule} runs={recentRunsOf(schedule).value} />,
  },
  {
    name: 'task',
    title: t.task,
    sort: { name: 'task', keyOf: ({ job }) => shownTaskId(job) },
    cell: ({ job, owner }) => (
      <>
        <a class="main" href={scheduleAddress(job?.node_group ?? '', job?.task_id ?? '')}>
          {shownTaskId(job)}
        </a>
        <small>
          {job?.node_group}
          {job?.title && <span class="name"> · {job.title}</span>}
          {owner && <span title={t.declaredBy}> · {owner}</span>}
        </small>
      </>
    ),
  },
  {
    name: 'fires',
    title: t.firesColumn,
    sort: { name: 'fires', keyOf: ({ job = {} }) => firesWhen(job).text },
    cell: ({ job = {} }) => {
      const { text, isCode } = firesWhen(job);
      return (
        <>
          <span class={isCode ? 'code' : ''}>{text}</span>
          {(job.time_zone !== undefined || inputZone(job) !== viewerZone()) && <small>{inputZone(job)}</small>}
        </>
      );
    },
  },
  {
    name: 'next',
    title: t.nextTime,
    sort: { name: 'next', keyOf: ({ next_fire_time: at }) => num(at) || undefined },
    cell: (schedule) => {
      const { nextAt: next, isNextSkipped } = summaryOf(schedule);
      if (num(schedule.ended_at) > 0)
        return (
          <span class="soft">
            {t.scheduleStates.DELETED} <Time at={num(schedule.ended_at)} />
          </span>
        );
      if (next === 0) return <span class="soft">{t.noNextTime}</span>;
      return (
        <span class={isOverdue(schedule) ? 'warn' : ''}>
          <Time at={next} />
          {zoneMark(next, inputZone(schedule.job))}{' '}
          <small>{isOverdue(schedule) ? t.overdue : <RelativeTime at={next} />}</small>
          {isNextSkipped && (
            <>
              {' '}
              <span class="tag">{t.skippedTime}</span>
            </>
          )}
        </span>
      );
    },
  },
  {
    name: 'recent',
    title: t.lastRuns,
    sort: { name: 'last', keyOf: (schedule) => summaryOf(schedule).lastAt || undefined, startsDescending: true },
    cell: (schedule) => <RecentRuns schedule={schedule} />,
  },
  { name: 'actions', title: '', cell: (schedule) => <ScheduleActions schedule={schedule} isRow /> },
];

/** Page of the schedules, as a list or a day view. */
export function Schedules(): JSX.Element {
  const { query } = route.value;
  const isDay = query.get('view') === 'day';
  const group = query.get('group') ?? '';
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.schedules}</h1>
        <nav class="choices" aria-label={t.view}>
          {(['list', 'day'] as const).map((view) => (
            <a
              key={view}
              href={addressOf('schedules', { group, view: view === 'day' ? view : undefined })}
              aria-current={(view === 'day') === isDay ? 'true' : undefined}
            >
              {t.views[view]}
            </a>
          ))}
          <a href="calendars">{t.calendars.title}</a>
        </nav>
        <a class="button primary" href="new?when=cron">
          {t.newSchedule}
        </a>
      </header>
      {isDay ? <DayView /> : <List />}
    </>
  );
}

function List(): JSX.Element {
  const { query } = route.value;
  const filter: Filter = {
    node_group: query.get('group') ?? '',
    text: query.get('text') ?? '',
    ...scheduleChoices().find(({ name }) => name === query.get('state'))?.filter,
  };
  const isByState = filter.state !== 'SCHEDULE_STATE_DELETED' && ['state', '-state'].includes(query.get('sort') ?? '');
  const failing = useWatch(
    'ScheduleService/ListSchedules',
    isByState ? { ...filter, failing: true, page_size: 1_000 } : undefined,
  );
  const sorted = chosenOrder(columns(new Set(failing.data?.schedules?.map(keyOf))));
  const request = { ...filter, page_size: pageSize, page_token: sorted ? '' : (query.get('after') ?? '') };
  const first = useWatch('ScheduleService/ListSchedules', request);
  const found = useWholeList('ScheduleService/ListSchedules', filter, first, sorted !== undefined);
  // A search among very many schedules takes several calls.
  const onward = found.isOld || found.data?.schedules !== undefined ? undefined : found.data?.next_page_token;
  useEffect(() => {
    if (onward !== undefined) setQuery({ after: onward });
  }, [onward]);
  return (
    <>
      <ScheduleFilters filter={filter} />
      {first.data?.schedules && <SortSelect columns={columns()} />}
      <Loaded watched={found}>
        {({ schedules = [], next_page_token: next }) => (
          <ScheduleResults {...(sorted ? sortedPage(sorted(schedules)) : { schedules, next })} />
        )}
      </Loaded>
      {/* Changes of many schedules have no such filter. */}
      {!filter.failing && Boolean(found.data?.schedules?.length) && (
        <div class="buttons">
          <ChangeAllButton change="suspend" filter={filter} />
          <ChangeAllButton change="resume" filter={filter} />
        </div>
      )}
    </>
  );
}

/** Returns a page of a list that the browser has sorted. `after` in the address then counts the rows before the page. */
function sortedPage(all: readonly Schedule[]): { schedules: readonly Schedule[]; next: string | undefined } {
  const from = Math.max(0, Number(route.value.query.get('after')) || 0);
  const until = from + pageSize;
  return { schedules: all.slice(from, until), next: until < all.length ? String(until) : undefined };
}

function ScheduleResults({
  schedules,
  next,
}: {
  schedules: readonly Schedule[];
  next: string | undefined;
}): JSX.Element {
  const { query } = route.value;
  if (schedules.length === 0 && query.size === 0) return <FirstSteps />;
  return (
    <>
      <Table
        label={t.pages.schedules}
        class="schedules"
        columns={columns()}
        rows={schedules}
        keyOf={keyOf}
        classOf={(schedule) => (isOverdue(schedule) || isFailing(recentRunsOf(schedule).value, schedule) ? 'bad' : '')}
      />
      {schedules.length === 0 && <p class="hint">{next ? t.nothingOnPage : t.nothingFits}</p>}
      {next && schedules.length < pageSize && <p class="hint">{t.search.mayBeMore}</p>}
      <nav class="pager" aria-label={t.otherPages}>
        {query.has('after') && (
          <a href={addressOf('schedules', { ...Object.fromEntries(query), after: undefined })}>{t.firstPage}</a>
        )}
        {next && <a href={addressOf('schedules', { ...Object.fromEntries(query), after: next })}>{t.nextPage}</a>}
      </nav>
    </>
  );
}

function ScheduleFilters({ filter }: { filter: Filter }): JSX.Element {
  const { query } = route.value;
  const chosen = query.get('state') ?? '';
  const rest = { ...Object.fromEntries(query), after: undefined };
  return (
    <div class="filters folded-choices">
      <nav class="choices" aria-label={t.state}>
        {scheduleChoices().map(({ name: state, title }) => (
          <a
            key={state}
            href={addressOf('schedules', { ...rest, state })}
            aria-current={chosen === state ? 'true' : undefined}
          >
            {title}
          </a>
        ))}
      </nav>
      <FilterForm>
        <Field name="text" label={t.search.contains} hint={t.search.inSchedules} isSearch />
        <Field name="group" label={t.group} />
        {(filter.text || filter.node_group) && (
          <a class="quiet" href={addressOf('runs', { text: filter.text, group: filter.node_group })}>
            {t.search.itsRuns}
          </a>
        )}
      </FilterForm>
    </div>
  );
}
