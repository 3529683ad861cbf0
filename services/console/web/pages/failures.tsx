import type { JSX } from 'preact';
import { formatCount, formatDuration, formatType } from '../format.js';
import { Bars } from '../components/bars.js';
import { CauseSources, causeText, openCount, RepairedTag } from '../components/cause-name.js';
import { ActionButton, errorText } from '../components/dialog.js';
import { Icon } from '../components/icon.js';
import { Loaded } from '../components/loaded.js';
import { notify } from '../components/notice.js';
import { retryAll } from '../components/bulk-actions.js';
import { Field, FilterForm, minuteText, TimeRangeSelect, timesOf } from '../components/run-filters.js';
import { RelativeTime, Time } from '../components/text.js';
import { addressOf, route, runAddress } from '../state/address.js';
import { type Cause, num } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { t } from '../texts/texts.js';

/** Maximum types that a cause lists. At this number, it may have more. */
const maxListedTypes = 10;

/** Filter of the failures page. Its links and buttons use the same one. */
interface Filter {
  node_group: string;
  type: string;
  time_from: number;
  time_before: number;
}

function runAgain({ type, time_from: from, time_before: before }: Filter, groups: readonly string[], cause = ''): void {
  retryAll(groups.filter(Boolean), {
    filter: { task_id: '', type, task_tracker: '', cause },
    endedFrom: from,
    endedBefore: before,
  }).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
}

function runsOf(
  { cause, parent }: Cause,
  { node_group: group, type, time_from: start, time_before: end }: Filter,
): string {
  const [from, to] = [start, end].map((at) => (at === 0 ? '' : minuteText(at)));
  return addressOf('runs', { state: 'failed', cause, group, type, from, to, parts: parent && '1' });
}

/** Page of failures, grouped by cause. */
export function Failures(): JSX.Element {
  const { query } = route.value;
  const queues = useWatch('AdminService/ListQueues', {}).data?.queues ?? [];
  const filter = { node_group: query.get('group') ?? '', type: query.get('type') ?? '', ...timesOf(query, '24h') };
  // Set the start explicitly: without one, the list covers the last 24 hours, but a retry would cover all time.
  filter.time_from ||= Math.floor((filter.time_before || Date.now()) / 60_000 - 24 * 60) * 60_000;
  const all = useWatch('StatisticsService/ListFailures', { ...filter, by_count: true, open_first: true });
  const isSearching = all.data === undefined || all.isOld;
  // Show the newest failures at once while a long search runs.
  const newest = useWatch(
    'StatisticsService/ListFailures',
    isSearching ? { ...filter, by_count: true, open_first: true, max_runs: 1_000 } : undefined,
  );
  const found = isSearching && newest.data !== undefined && !newest.isOld ? newest : all;
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.failures}</h1>
        <ActionButton
          method="JobService/RetryJobs"
          group={filter.node_group || undefined}
          onClick={() => runAgain(filter, [filter.node_group])}
        >
          {t.allAgain}
        </ActionButton>
      </header>
      <div class="filters">
        <FilterForm>
          <Field name="group" label={t.group} values={queues.map((queue) => queue.node_group ?? '')} />
          <Field name="type" label={t.type} />
          <TimeRangeSelect usual="24h" />
        </FilterForm>
      </div>
      <Loaded watched={found}>
        {({ causes = [], more, searched_after: searched }) => (
          <>
            {causes.length === 0 ? <NoFailures filter={filter} /> : <CauseList causes={causes} filter={filter} />}
            {num(more) > 0 && <p class="hint">{t.moreCauses(num(more))}</p>}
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

/** Causes of failures, a row for each. */
export function CauseList({ causes, filter }: { causes: readonly Cause[]; filter: Filter }): JSX.Element {
  return (
    <ul class="cause-list">
      {causes.map((cause) => (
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
  const again = (): void => runAgain(filter, types.length < maxListedTypes ? groups : [filter.node_group], id);
  return (
    <li data-row class={openCount(cause) > 0 ? '' : 'repaired'}>
      <strong class="count">{formatCount(openCount(cause) || num(cause.count))}</strong>
      <div class="what">
        <a class="main" href={runsOf(cause, filter)}>
          {text}
        </a>
        <p class="soft">
          <RepairedTag cause={cause} />
          <CauseSources cause={cause} />
        </p>
        <CauseOnset cause={cause} />
      </div>
      <Bars failed={counts.map(Number)} label={t.developed} />
      <span class="when">
        <RelativeTime at={num(cause.last_at)} />
      </span>
      {cause.parent !== undefined ? (
        <a class="button small" title={t.search.ofParts} href={runAddress(cause.parent)}>
          {t.openRun}
        </a>
      ) : (
        <ActionButton
          method="JobService/RetryJobs"
          group={groups.length === 1 ? groups[0] : undefined}
          class="small"
          onClick={again}
        >
          {t.runAgain}…
        </ActionButton>
      )}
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
