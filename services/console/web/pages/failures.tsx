import type { JSX } from 'preact';
import { formatCount, formatDuration, formatType } from '../format.ts';
import { Bars } from '../components/bars.tsx';
import { ActionBar } from '../actions/action-bar.tsx';
import { type Action, ActionControl } from '../actions/action.tsx';
import { CauseSources, causeText } from '../components/cause-name.tsx';
import { dismissAll } from '../failures/dismiss.tsx';
import { openCount, SettledTags } from '../failures/failure-state.tsx';
import { backoffCount } from '../failures/open-work.ts';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { retryAll } from '../components/bulk-actions.tsx';
import { Field, FilterForm, minuteText, TimeRangeSelect, timesOf } from '../components/run-filters.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { addressOf, route, runAddress, setQuery } from '../state/address.ts';
import { type Cause, num, type Response } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';
import { t } from '../texts/texts.ts';

/** Maximum types that a cause lists. At this number, it may have more. */
const maxListedTypes = 10;
const maxShownCauses = 500;

/** Filter of the failures page. Its links and buttons use the same one. */
interface Filter {
  node_group: string;
  type: string;
  time_from: number;
  time_before: number;
}

/** Returns the actions on the failures of some groups, or of all if none is named. The empty cause means any. */
function actionsOn(filter: Filter, named: readonly string[], cause = ''): Record<'again' | 'dismiss', Action> {
  const { type, time_from: from, time_before: before } = filter;
  const groups = named.filter(Boolean);
  const group = groups.length === 1 ? groups[0] : undefined;
  const which = { filter: { task_id: '', type, task_tracker: '', cause }, endedFrom: from, endedBefore: before };
  const [again, dismiss] =
    cause === '' ? [t.allAgain, t.failures.dismissAll] : [`${t.runAgain}…`, `${t.failures.dismiss}…`];
  return {
    again: { label: again, method: 'JobService/RetryJobs', group, run: () => retryAll(groups, which) },
    dismiss: {
      label: dismiss,
      method: 'JobService/DismissFailures',
      group,
      run: () => dismissAll(groups, { type, cause, ended_from: from, ended_before: before }),
    },
  };
}

function runsOf(
  { cause, parent }: Cause,
  { node_group: group, type, time_from: start, time_before: end }: Filter,
): string {
  const [from, to] = [start, end].map((at) => (at === 0 ? '' : minuteText(at)));
  return addressOf('runs', { state: 'failed', cause, group, type, from, to, parts: parent && '1' });
}

/** Watches the causes. While a long search runs, they are those of the newest failures. */
function useCauses(
  filter: Filter,
  pageSize: number,
): { found: Watched<Response<'StatisticsService/ListFailures'>>; isSearching: boolean } {
  const request = { ...filter, by_count: true };
  const all = useWatch('StatisticsService/ListFailures', { ...request, open_first: true, page_size: pageSize });
  const isSearching = all.data === undefined || all.isOld;
  const newest = useWatch('StatisticsService/ListFailures', isSearching ? { ...request, max_runs: 1_000 } : undefined);
  return { found: isSearching && newest.data !== undefined && !newest.isOld ? newest : all, isSearching };
}

/** Page of failures, grouped by cause. */
export function Failures(): JSX.Element {
  const { query } = route.value;
  const queues = useWatch('AdminService/ListQueues', {}).data?.queues ?? [];
  const filter = { node_group: query.get('group') ?? '', type: query.get('type') ?? '', ...timesOf(query, '7d') };
  // Set the start explicitly: without one, the list covers the last 24 hours, but a retry would cover all time.
  filter.time_from ||= Math.floor((filter.time_before || Date.now()) / 60_000 - 7 * 24 * 60) * 60_000;
  const { found, isSearching } = useCauses(filter, query.has('all') ? maxShownCauses : 50);
  const { again, dismiss } = actionsOn(filter, [filter.node_group]);
  const inBackoff = backoffCount(
    queues.filter((queue) => !filter.node_group || queue.node_group === filter.node_group),
  );
  const { causes: listed = [], more: unlisted, searched_after: unread } = found.data ?? {};
  const isSettled =
    !isSearching && num(unlisted) + num(unread) === 0 && listed.every((cause) => openCount(cause) === 0);
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.failures}</h1>
        {!isSettled && <ActionBar main={again} more={[dismiss]} />}
      </header>
      <div class="filters">
        <FilterForm>
          <Field name="group" label={t.group} values={queues.map((queue) => queue.node_group ?? '')} />
          <Field name="type" label={t.type} />
          <TimeRangeSelect usual="7d" />
        </FilterForm>
      </div>
      {inBackoff > 0 && filter.type === '' && (
        <p class="hint">
          <Icon name="again" />{' '}
          <a href={addressOf('runs', { state: 'retrying', group: filter.node_group })}>
            {t.failures.inBackoffLink(inBackoff)}
          </a>
        </p>
      )}
      <Loaded watched={found}>
        {({ causes = [], more, searched_after: searched }) => (
          <>
            {causes.length === 0 ? <NoFailures filter={filter} /> : <CauseList causes={causes} filter={filter} />}
            {num(more) > 0 && <MoreCauses count={num(more)} />}
            {num(searched) > 0 && (
              <p class="hint">
                {isSearching ? t.searching : t.searchedUntil} <Time at={num(searched)} />
                {!isSearching && `. ${t.chooseLess}`}
              </p>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

function MoreCauses({ count }: { count: number }): JSX.Element {
  if (route.value.query.has('all')) return <p class="hint">{t.moreCauses(count)}</p>;
  return (
    <button type="button" class="quiet" onClick={() => setQuery({ all: '1' })}>
      {t.andMore(count)}
    </button>
  );
}

/** Empty state of the page. With a filter it shows no all-clear, because a mistyped name finds nothing either. */
function NoFailures({ filter }: { filter: Filter }): JSX.Element {
  if (filter.node_group + filter.type !== '') return <NoMatches />;
  return (
    <p class="all-clear">
      <Icon name="check" /> {t.noFailures}
    </p>
  );
}

/** Empty state of a list that is filtered by group or type. */
export function NoMatches(): JSX.Element {
  return (
    <div class="empty">
      <h2>{t.nothingFits}</h2>
      <p>{t.search.exactNames}</p>
    </div>
  );
}

/** Causes of failures, a row for each. Those with the most open failures come first. */
export function CauseList({ causes, filter }: { causes: readonly Cause[]; filter: Filter }): JSX.Element {
  return (
    <ul class="cause-list">
      {causes
        .toSorted((a, b) => openCount(b) - openCount(a))
        .map((cause) => (
          <CauseRow key={cause.cause} cause={cause} filter={filter} />
        ))}
    </ul>
  );
}

function CauseRow({ cause, filter }: { cause: Cause; filter: Filter }): JSX.Element {
  const { cause: id = '', message = '', state, types = [], counts = [] } = cause;
  const groups = [...new Set(types.map(({ node_group: group = '' }) => group))];
  const text = causeText({ state: `INSTANCE_STATE_${state as 'FAILED'}`, message });
  // If the list of types is cut, retry in all groups of the filter.
  const { again, dismiss } = actionsOn(filter, types.length < maxListedTypes ? groups : [filter.node_group], id);
  return (
    <li data-row class={openCount(cause) > 0 ? '' : 'repaired'}>
      <strong class="count">{formatCount(openCount(cause) || num(cause.count))}</strong>
      <div class="what">
        <a class="main" href={runsOf(cause, filter)}>
          {text}
        </a>
        <p class="soft">
          <SettledTags cause={cause} />
          <CauseSources cause={cause} />
        </p>
        <CauseOnset cause={cause} />
      </div>
      <Bars failed={counts.map(Number)} label={t.developed} />
      <span class="when">
        <RelativeTime at={num(cause.last_at)} />
      </span>
      <span class="row-actions">
        {cause.parent === undefined ? (
          openCount(cause) > 0 && <ActionControl action={again} class="small" />
        ) : (
          <a class="button small" title={t.search.ofParts} href={runAddress(cause.parent)}>
            {t.openRun}
          </a>
        )}
        {openCount(cause) > 0 && <ActionControl action={dismiss} class="small" />}
      </span>
    </li>
  );
}

/** Shows when a cause first occurred, and the release or later successes that relate to it. */
function CauseOnset({ cause }: { cause: Cause }): JSX.Element {
  const { first_at: first, release, succeeded_since: succeeded, types: [type] = [] } = cause;
  const name = formatType(type?.type);
  const since = cause.parent === undefined ? t.succeededSince : t.partsSucceededSince;
  if (release === undefined)
    return (
      <p class="soft">
        {t.firstInTime} <Time at={num(first)} />
        {num(succeeded) > 0 && `, ${since(formatCount(num(succeeded)), name)}`}
      </p>
    );
  const after = formatDuration(num(first) - num(release.first_at));
  return (
    <p class="warn">
      {t.since} <Time at={num(first)} />, {t.afterRelease(after, release.name ?? '', release.node_group ?? '', name)}
    </p>
  );
}
