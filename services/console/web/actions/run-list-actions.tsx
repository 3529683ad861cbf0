import type { JSX } from 'preact';
import { cancelAll, cancelFound, retryAll, retryFound } from '../components/bulk-actions.tsx';
import { filterOf } from '../components/run-filters.tsx';
import { dismissAll, dismissRuns, undoDismissals } from '../failures/dismiss.tsx';
import { failureStateOf } from '../failures/failure-state.tsx';
import { runAllBackoffsNow, runBackoffsNow } from '../failures/run-backoffs.tsx';
import { saveRuns } from '../pages/save-runs.ts';
import { route } from '../state/address.ts';
import type { Request } from '../state/calls.ts';
import { findRuns } from '../state/find-all.ts';
import { t } from '../texts/texts.ts';
import type { Action } from './action.tsx';
import { ActionBar } from './action-bar.tsx';

type Filter = Request<'AdminService/ListInstances'>;

/** The states that "cancel all" proposes, by the tab of the list. */
const usualStates: Readonly<Record<string, string[] | undefined>> = {
  '': ['WAITING', 'READY'],
  retrying: ['WAITING'],
  waiting: ['WAITING'],
  ready: ['READY'],
  running: ['EXECUTING'],
};

/** The actions on all runs that match the filter of the list. */
export function RunListActions(): JSX.Element {
  const { query } = route.value;
  const filter = filterOf(query);
  const choice = query.get('state') ?? '';
  const save: Action = { label: t.saveCsv, run: saveRuns };
  const isOfParts = query.has('parent') || query.has('parts');
  const changes = isOfParts ? [] : choice === 'failed' ? actionsOnFailures(filter) : actionsOnLiveRuns(filter, choice);
  const [main, ...more] = [...changes, save];
  return <ActionBar main={main} more={more} />;
}

function actionsOnFailures(filter: Filter): Action[] {
  const { node_group: group = '', task_id = '', type = '', task_tracker = '', cause = '' } = filter;
  const { failure_state: state = 'FAILURE_STATE_OPEN' } = filter;
  const reopen = async (): Promise<void> => undoDismissals(await findRuns(filter));
  if (state === 'FAILURE_STATE_DISMISSED')
    return [
      { label: t.failures.reopenAll, method: 'JobService/DismissFailures', group: group || undefined, run: reopen },
    ];
  if (state !== 'FAILURE_STATE_OPEN') return [];
  const [endedFrom, endedBefore] = [Number(filter.time_from ?? 0), Number(filter.time_before ?? 0)];
  const which = { filter: { task_id, type, task_tracker, cause }, endedFrom, endedBefore };
  const groups = group === '' ? [] : [group];
  // DismissFailures and the page of a bulk retry lack these filters.
  const isById = Boolean(filter.text || filter.limit_key || filter.min_duration);
  const dismiss = async (): Promise<void> =>
    isById
      ? dismissRuns((await findRuns(filter)).filter((run) => failureStateOf(run) === 'OPEN'))
      : dismissAll(groups, { ...which.filter, ended_from: endedFrom, ended_before: endedBefore });
  const retry = (): Promise<void> =>
    isById || filter.failure_state ? retryFound(filter, which) : retryAll(groups, which);
  return [
    { label: t.allAgain, method: 'JobService/RetryJobs', group: group || undefined, run: retry },
    { label: t.failures.dismissAll, method: 'JobService/DismissFailures', group: group || undefined, run: dismiss },
  ];
}

function actionsOnLiveRuns(filter: Filter, choice: string): Action[] {
  const { node_group: group = '', task_id = '', type = '' } = filter;
  const usual = usualStates[choice];
  if (usual === undefined || filter.cause) return [];
  const [from, before] = [Number(filter.time_from ?? 0), Number(filter.time_before ?? 0)];
  const isSearch = Boolean(filter.text || filter.limit_key || filter.task_tracker || filter.min_duration);
  const { task_tracker = '', limit_key = '', min_duration = 0, in_backoff = false } = filter;
  const which = {
    task_id,
    type,
    task_tracker,
    limit_key,
    min_duration,
    in_backoff,
    due_from: from,
    due_before: before,
  };
  const cancel: Action = {
    label: t.cancelAll,
    method: 'JobService/CancelJobs',
    group: group || undefined,
    isDangerous: true,
    run: () => (filter.text ? cancelFound(filter, usual) : cancelAll(group, which, usual)),
  };
  if (!filter.in_backoff) return [cancel];
  const runNow = async (): Promise<void> =>
    isSearch || from || before
      ? runBackoffsNow(await findRuns(filter))
      : runAllBackoffsNow(group === '' ? [] : [group], { task_id, type });
  return [
    { label: t.failures.runAllNow, method: 'JobService/RunBackoffsNow', group: group || undefined, run: runNow },
    cancel,
  ];
}
