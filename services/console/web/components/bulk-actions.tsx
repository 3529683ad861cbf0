import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatCount } from '../format.ts';
import { addressOf, navigate } from '../state/address.ts';
import { num, type Request, type Run } from '../state/calls.ts';
import { findRuns } from '../state/find-all.ts';
import { eachPage, requestOf, type Rerun, retryPages, startRuns } from '../state/reruns.ts';
import { t } from '../texts/texts.ts';
import { ask, errorText, type Progress } from './dialog.tsx';
import { groupsOf, Names } from './names.tsx';
import { type Notice, notify } from './notice.tsx';
import { AgainChoice, CancelHelp, cancelEach, runSeveralAgain } from './run-actions.tsx';
import { minuteText } from './run-filters.tsx';
import { type StateName, stateOf } from './state.tsx';
import { prefixChoice } from './text-choice.tsx';
import { BulkPlan, type ReadPlans } from '../plan/bulk-plan.tsx';
import { type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { groupsFor, pagesOf, runSteps, type Steps, stepsOfPages } from '../actions/long-action.ts';

/** Returns the URL of the page that shows the results of a bulk retry. */
export function rerunAddress({ groups, filter, endedFrom, endedBefore, since, count, isFromStart }: Rerun): string {
  const { task_id: task, type, task_tracker: worker, cause } = filter;
  const numbers = { from: endedFrom, before: endedBefore, since, count, whole: isFromStart ? 1 : 0 };
  const texts = Object.entries(numbers).map(([name, value]) => [name, value === 0 ? '' : String(value)]);
  return addressOf('again', { group: groups.join(','), task, type, worker, cause, ...Object.fromEntries(texts) });
}

/** Returns the latest of these times plus 1 ms. Spreading very many runs into Math.max would overflow the stack. */
export function justAfterLatest(runs: readonly Run[], time: 'created_at' | 'ended_at'): number {
  return runs.reduce((last, run) => Math.max(last, num(run[time])), 0) + 1;
}

type FailedRunsFilter = Pick<Rerun, 'filter' | 'endedFrom' | 'endedBefore'>;

interface UnretriedRuns {
  /** Failed runs whose task has not run since. */
  found: Run[];
  /** Number of failed runs whose task has run since. */
  skipped: number;
  /** Time of the tracker before the search. */
  since: number;
}

async function findUnretried(chosen: readonly string[], which: FailedRunsFilter): Promise<UnretriedRuns> {
  const found: Run[] = [];
  let [skipped, since] = [0, Infinity];
  for (const group of await groupsFor(chosen))
    await eachPage(
      { ...requestOf(which, group), from_start: true, dry_run: true },
      ({ jobs = [], skipped: passed, at, warnings = [] }) => {
        for (const text of warnings) notify({ text, isBad: true });
        skipped += num(passed);
        since = Math.min(since, num(at));
        found.push(...jobs.flatMap(({ instance }) => (instance === undefined ? [] : [instance])));
        return true;
      },
    );
  return { found, skipped, since };
}

/** Shows why nothing is retried. Later runs of the same tasks may have failed too, after the period. */
function notifyNothingToRetry(skipped: number, { filter, endedBefore }: FailedRunsFilter): void {
  if (skipped === 0) return notify({ text: t.nothingToRun });
  const href = addressOf('failures', { type: filter.type, from: endedBefore === 0 ? '' : minuteText(endedBefore) });
  notify({ text: t.search.ranSince(skipped), isBad: true, link: { href, text: t.search.laterFailures } });
}

/** Retries the failed runs of a search after a confirmation, unless their task has run since. If the user leaves some out, it names each. */
export async function retryFound(
  search: Request<'AdminService/ListInstances'>,
  which: FailedRunsFilter,
): Promise<void> {
  const listed = await findRuns(search);
  const ids = new Set(listed.map(({ instance_id: id }) => id));
  const owed = listed.length === 0 ? [] : (await findUnretried(groupsOf(listed), which)).found;
  const runs = owed.filter(({ instance_id: id }) => ids.has(id));
  if (runs.length === 0) return notifyNothingToRetry(listed.length, which);
  const isFromStart = signal(false);
  const askAgain = (): void => {
    const { chosen, names } = choose(runs);
    if (chosen.length < runs.length || chosen.length === 1)
      return runSeveralAgain(chosen, () => undefined, names, isFromStart);
    const { text = '', in_payloads = false, limit_key = '', min_duration = 0, failure_state } = search;
    const filter = {
      ...which.filter,
      text,
      in_payloads,
      limit_key,
      min_duration,
      ...(failure_state && { failure_state }),
    };
    askToRetry(runs, { ...which, filter }, { names, isFromStart }, (rerun, force, progress) =>
      runSteps(progress, runs.length, retrySteps(rerun, force), t.runsAgain),
    );
  };
  const choose = prefixChoice(search.text ?? '', askAgain);
  askAgain();
}

/** Counts the failed runs that match a filter, asks for confirmation, retries them, and opens the results page. */
export async function retryAll(chosen: readonly string[], which: FailedRunsFilter): Promise<void> {
  const { found, skipped, since } = await findUnretried(chosen, which);
  if (found.length === 0) return notifyNothingToRetry(skipped, which);
  askToRetry(found, which, { names: <Names of={found} />, isFromStart: signal(false) }, async (confirmed, force) => {
    const rerun = { ...confirmed, since, count: found.length };
    startRuns(rerun, {}, force).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
    navigate(rerunAddress(rerun));
    return undefined;
  });
}

type ConfirmedRerun = Omit<Rerun, 'since' | 'count'>;

async function* retrySteps(rerun: ConfirmedRerun, force: boolean): Steps {
  for (const group of rerun.groups)
    for await (const { jobs = [] } of retryPages({ ...requestOf(rerun, group), force }))
      yield jobs.map(({ outcome, message = '' }) => {
        if (outcome === 'RETRY_OUTCOME_REJECTED') return { refusal: new Error(message) };
        return outcome === 'RETRY_OUTCOME_ACCEPTED' ? 'changed' : 'skipped';
      });
}

/** Shows the runs that a filter has found with their plan, and asks for confirmation. */
function askToRetry(
  found: readonly Run[],
  which: FailedRunsFilter,
  { names, isFromStart }: { names: JSX.Element; isFromStart: Signal<boolean> },
  start: (rerun: ConfirmedRerun, force: boolean, progress: Progress) => Promise<Notice | undefined>,
): void {
  const [groups, force] = [groupsOf(found), signal(false)];
  // Retry only the counted runs. The user has not confirmed runs that fail meanwhile.
  const endedBefore = justAfterLatest(found, 'ended_at');
  const confirmed = (): ConfirmedRerun => ({ ...which, groups, endedBefore, isFromStart: isFromStart.value });
  const read: ReadPlans = async (take) => {
    const asked = confirmed();
    for (const group of groups)
      await eachPage({ ...requestOf(asked, group), dry_run: true }, ({ jobs = [] }) =>
        jobs.every(({ instance = {}, plan = [], message }) =>
          take(instance, plan.length > 0 ? (plan as PlanRow[]) : remark('NOTE', message)),
        ),
      );
  };
  ask({
    key: 'again',
    title: t.againTitle(found.length),
    body: (
      <>
        {names}
        <p>{t.inGroups(groups)}</p>
        <AgainChoice isFromStart={isFromStart} />
        <BulkPlan {...{ read, isFromStart, force }} />
      </>
    ),
    button: t.runAgain,
    run: (_consent, progress) => start(confirmed(), force.value, progress),
  });
}

type Cancel = Omit<Request<'JobService/CancelJobs'>, 'node_group' | 'states'>;

const cancellable = ['WAITING', 'READY', 'EXECUTING'] as const satisfies readonly StateName[];
type Cancellable = (typeof cancellable)[number];

/**
 * Counts the live runs that match a filter, asks which states to cancel, and cancels them together. Otherwise a run
 * that waits behind a cancelled one would start.
 */
export async function cancelAll(group: string, filter: Cancel, usual: readonly string[]): Promise<void> {
  const groups = await groupsFor(group === '' ? [] : [group]);
  const found: Run[] = [];
  for await (const runs of pagesOf('JobService/CancelJobs', groups, { ...filter, dry_run: true })) found.push(...runs);
  askToCancel(found, { usual, text: '' }, (runs, skipsHandlers, chosen) => {
    const states = chosen.map((state) => `INSTANCE_STATE_${state}` as const);
    // Cancel only the counted runs. The user has not confirmed jobs that arrive meanwhile.
    const counted = {
      ...filter,
      states,
      skip_handlers: skipsHandlers,
      created_before: justAfterLatest(runs, 'created_at'),
    };
    return stepsOfPages(pagesOf('JobService/CancelJobs', groupsOf(runs), counted));
  });
}

/** Cancels the runs of a text search, among which the user may choose. It cancels by id, waiting runs first. */
export async function cancelFound(
  search: Request<'AdminService/ListInstances'>,
  usual: readonly string[],
): Promise<void> {
  const states = cancellable.map((state) => `INSTANCE_STATE_${state}` as const);
  askToCancel(await findRuns({ ...search, states }), { usual, text: search.text ?? '' }, cancelEach);
}

function askToCancel(
  found: readonly Run[],
  { usual, text }: { usual: readonly string[]; text: string },
  cancel: (runs: readonly Run[], skipsHandlers: boolean, states: readonly Cancellable[]) => Steps,
): void {
  const byState = new Map(cancellable.map((state) => [state, found.filter((run) => stateOf(run) === state)]));
  const given = cancellable.filter((state) => (byState.get(state)?.length ?? 0) > 0);
  if (given.length === 0) return notify({ text: t.nothingToCancel });
  const preferred = given.filter((state) => usual.includes(state));
  const chosen = signal<readonly Cancellable[]>(preferred.length > 0 ? preferred : given);
  const skipsHandlers = signal(false);
  const runsOf = (states: readonly Cancellable[]): Run[] => states.flatMap((state) => byState.get(state) ?? []);
  const toggle = (state: Cancellable): void => {
    chosen.value = given.filter((each) => chosen.value.includes(each) !== (each === state));
    askAgain();
  };
  const askAgain = (): void => {
    const { chosen: runs, names } = choose(runsOf(chosen.value));
    ask({
      title: t.cancelChoice,
      body: (
        <>
          <StateChoice
            states={given}
            chosen={chosen.value}
            countOf={(state) => choose(runsOf([state])).chosen.length}
            toggle={toggle}
          />
          {names}
          {runs.length > 0 && <p>{t.inGroups(groupsOf(runs))}</p>}
          <CancelHelp skipsHandlers={skipsHandlers} />
        </>
      ),
      button: runs.length === 0 ? t.cancelNone : t.cancelRuns(runs.length),
      isDangerous: true,
      // An empty list of states would cancel runs of all states.
      isReady: { value: runs.length > 0 },
      run: (_consent, progress) =>
        runSteps(progress, runs.length, cancel(runs, skipsHandlers.value, chosen.value), t.cancelled),
    });
  };
  const choose = prefixChoice(text, askAgain);
  askAgain();
}

function StateChoice(props: {
  states: readonly Cancellable[];
  chosen: readonly Cancellable[];
  countOf: (state: Cancellable) => number;
  toggle: (state: Cancellable) => void;
}): JSX.Element {
  return (
    <fieldset class="state-choice">
      <legend>{t.state}</legend>
      {props.states.map((state) => (
        <label key={state} class="check">
          <input type="checkbox" checked={props.chosen.includes(state)} onChange={() => props.toggle(state)} />
          {t.states[state]} <span class="count">{formatCount(props.countOf(state))}</span>
        </label>
      ))}
    </fieldset>
  );
}
