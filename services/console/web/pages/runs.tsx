import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatCount } from '../format.ts';
import { ActionButton, confirmedActionCount } from '../components/dialog.tsx';
import { Filters, filterOf, hasFilter } from '../components/run-filters.tsx';
import { RunListActions } from '../actions/run-list-actions.tsx';
import { dismissRuns, undoDismissals } from '../failures/dismiss.tsx';
import { failureStateOf } from '../failures/failure-state.tsx';
import { runBackoffsNow } from '../failures/run-backoffs.tsx';
import { cancelRuns, runSeveralAgain } from '../components/run-actions.tsx';
import { isLive, RunTable } from '../components/run-table.tsx';
import { FirstSteps } from '../components/first-steps.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Time } from '../components/text.tsx';
import { addressOf, route } from '../state/address.ts';
import type { Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { type ContinuedSearch, useContinuedSearch, useExactRuns, useHeldBackRuns } from './run-search.ts';

/** Page with the searchable list of runs. */
export function Runs(): JSX.Element {
  const { query } = route.value;
  const key = query.toString();
  const filter = useMemo(() => filterOf(query), [key]);
  const found = useWatch('AdminService/ListInstances', { ...filter, page_size: 100 });
  const exact = useExactRuns(filter);
  const queues = useWatch('AdminService/ListQueues', {}).data?.queues ?? [];
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.runs}</h1>
        <RunListActions />
      </header>
      <Filters queues={queues} first={found.data?.instances?.[0]} />
      <Loaded watched={found}>
        {({ instances = [], next_page_token: next = '', searched_after: searched }) => (
          // The page token of the former filter is not valid for this one.
          <Results
            key={`${key} ${found.isOld} ${confirmedActionCount.value}`}
            isOld={found.isOld}
            first={instances}
            next={found.isOld ? '' : next}
            searched={Number(searched ?? 0)}
            exact={exact}
          />
        )}
      </Loaded>
    </>
  );
}

function Results(props: {
  isOld: boolean;
  first: readonly Run[];
  next: string;
  searched: number;
  exact: readonly Run[];
}): JSX.Element {
  const { query } = route.value;
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const further = useContinuedSearch(props.first, props.next, props.searched);
  const { shown: others, held, release } = useHeldBackRuns(further.runs, picked.size > 0);
  const exactIds = new Set(props.exact.map((run) => run.instance_id));
  const shown = [...props.exact, ...others.filter((run) => !exactIds.has(run.instance_id))];
  const toggle = (id: string): void => {
    const next = new Set(picked);
    if (!next.delete(id)) next.add(id);
    setPicked(next);
  };
  if (shown.length === 0 && props.isOld) return <div class="loading" aria-label={t.loading} />;
  if (shown.length === 0 && !further.isSearching)
    return hasFilter(query) ? <NothingFound next={further.next} searched={further.searched} /> : <FirstSteps />;
  return (
    <>
      <SelectionBar
        runs={shown.filter(({ instance_id: id = '' }) => picked.has(id))}
        pickAll={() => setPicked(new Set(shown.map(({ instance_id: id = '' }) => id)))}
        clear={() => setPicked(new Set())}
      />
      {held > 0 && (
        <button type="button" class="newer" onClick={release}>
          {t.newRuns(formatCount(held))}
        </button>
      )}
      <p class="hint order">
        {exactIds.size > 0 && t.search.exactFirst} {t.orderOfRuns}
      </p>
      <RunTable runs={shown} picks={{ picked, toggle }} />
      <SearchProgress {...further} />
      <nav class="pager" aria-label={t.otherPages}>
        {query.has('before') && (
          <a href={addressOf('runs', { ...Object.fromEntries(query), before: undefined })}>{t.newest}</a>
        )}
        {further.next !== '' && !further.isSearching && (
          <a href={addressOf('runs', { ...Object.fromEntries(query), before: further.next })}>{t.older}</a>
        )}
      </nav>
    </>
  );
}

/** Shows how far back an incomplete search has got. */
function SearchProgress({ isSearching, next, searched, stop }: ContinuedSearch): JSX.Element | null {
  if (next === '' || searched === 0) return null;
  return (
    <p class="hint" role="status">
      {isSearching ? t.searching : t.searchedUntil} <Time at={searched} />{' '}
      {isSearching && (
        <button type="button" class="quiet" onClick={stop}>
          {t.stop}
        </button>
      )}
    </p>
  );
}

function SelectionBar({
  runs,
  pickAll,
  clear,
}: {
  runs: readonly Run[];
  pickAll: () => void;
  clear: () => void;
}): JSX.Element | null {
  if (runs.length === 0) return null;
  const live = runs.filter(isLive);
  const ended = runs.filter((run) => !isLive(run));
  const open = ended.filter((run) => failureStateOf(run) === 'OPEN');
  const dismissed = ended.filter((run) => failureStateOf(run) === 'DISMISSED');
  const inBackoff = live.filter((run) => failureStateOf(run) === 'RETRYING');
  return (
    <div class="picked" role="region" aria-label={t.picked(runs.length)}>
      <strong>{t.picked(runs.length)}</strong>
      {ended.length > 0 && (
        <ActionButton method="JobService/RetryJobs" onClick={() => runSeveralAgain(ended.toReversed(), clear)}>
          {t.runAgain} ({ended.length})
        </ActionButton>
      )}
      {open.length > 0 && (
        <ActionButton method="JobService/DismissFailures" onClick={() => dismissRuns(open, clear)}>
          {t.failures.dismiss} ({open.length})
        </ActionButton>
      )}
      {dismissed.length > 0 && (
        <ActionButton method="JobService/DismissFailures" onClick={() => undoDismissals(dismissed, clear)}>
          {t.failures.reopen} ({dismissed.length})
        </ActionButton>
      )}
      {inBackoff.length > 0 && (
        <ActionButton method="JobService/RunBackoffsNow" onClick={() => runBackoffsNow(inBackoff, clear)}>
          {t.runNow} ({inBackoff.length})
        </ActionButton>
      )}
      {live.length > 0 && (
        <ActionButton method="JobService/CancelJob" onClick={() => cancelRuns(live, clear)}>
          {t.cancel} ({live.length})
        </ActionButton>
      )}
      <button type="button" class="quiet" onClick={pickAll}>
        {t.pickAll}
      </button>
      <button type="button" class="quiet" onClick={clear}>
        {t.clearPicks}
      </button>
    </div>
  );
}

function NothingFound({ next, searched }: { next: string; searched: number }): JSX.Element {
  const query = Object.fromEntries(route.value.query);
  const name = query['task'] ?? query['text'];
  return (
    <div class="empty">
      <h2>{t.nothingFits}</h2>
      <p>
        {next === '' ? t.searchedAll : t.searchedUntil} {next !== '' && <Time at={searched} />}
      </p>
      <p class="buttons">
        {next !== '' && <a href={addressOf('runs', { ...query, before: next })}>{t.searchOn}</a>}
        {query['task'] && (
          <a href={addressOf('runs', { ...query, task: undefined, before: undefined, text: query['task'] })}>
            {t.search.asPart(query['task'])}
          </a>
        )}
        {name && !query['key'] && (
          <a href={addressOf('runs', { ...query, task: undefined, text: undefined, before: undefined, key: name })}>
            {t.search.asKey(name)}
          </a>
        )}
        <a href="runs">{t.clearFilter}</a>
      </p>
    </div>
  );
}
