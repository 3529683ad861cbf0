import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { formatCount } from '../format.ts';
import { CauseName } from '../components/cause-name.tsx';
import { ActionButton, ask, errorText } from '../components/dialog.tsx';
import { Loaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { minuteText } from '../components/run-filters.tsx';
import { RunTable } from '../components/run-table.tsx';
import type { StateName } from '../components/state.tsx';
import { addressOf, route, setQuery } from '../state/address.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import {
  failedStates,
  blockingReasons,
  progressOf,
  type Refused,
  type Rerun,
  startRuns,
  stopRuns,
} from '../state/reruns.ts';
import { t } from '../texts/texts.ts';

/** States of the new runs for each filter choice, by its name in the URL. */
const choices = {
  succeeded: ['SUCCEEDED'],
  failed: ['FAILED', 'LOST'],
  live: ['WAITING', 'READY', 'EXECUTING', 'CANCELLING'],
  others: ['CANCELLED', 'REPLACED', 'DISCARDED', 'MISSED'],
} as const satisfies Record<string, readonly StateName[]>;
type Choice = keyof typeof choices;

function readRerun(query: URLSearchParams): Rerun {
  const text = (name: string): string => query.get(name) ?? '';
  return {
    groups: text('group').split(',').filter(Boolean),
    filter: { task_id: text('task'), type: text('type'), task_tracker: text('worker'), cause: text('cause') },
    endedFrom: num(text('from')),
    endedBefore: num(text('before')),
    since: num(text('since')),
    count: num(text('count')),
    isFromStart: query.has('whole'),
  };
}

/** Parses reasons with their counts, such as BACKLOG_FULL:3. */
function readRefused(text: string): Refused {
  const entries = text.split(',').map((each) => /^(\w+):(\d{1,9})$/.exec(each));
  return Object.fromEntries(entries.flatMap((found) => (found === null ? [] : [[found[1], Number(found[2])]])));
}

function writeRefused(refused: Refused): string {
  return Object.entries(refused)
    .map(([reason, count]) => `${reason}:${count}`)
    .join(',');
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, each) => all + each, 0);

/** Page with the results of a bulk retry. */
export function Reruns(): JSX.Element {
  const { query } = route.value;
  const rerun = useMemo(() => readRerun(query), [query.toString()]);
  const show = query.get('state') as Choice | null;
  const found = useWatch('StatisticsService/GetRetries', {
    ...rerun.filter,
    node_groups: [...rerun.groups],
    states: [...failedStates],
    ended_from: rerun.endedFrom,
    ended_before: rerun.endedBefore,
    retried_from: rerun.since,
    listed_states: show === null ? [] : (choices[show] ?? []).map((state) => `INSTANCE_STATE_${state}` as const),
    page_size: 100,
  });
  const progress = progressOf.value.get(rerun.since);
  const refused = progress === undefined ? (query.get('refused') ?? '') : writeRefused(progress.refused);
  const isDone = progress === undefined ? query.has('done') : progress.state === 'done';
  // Only this browser gets the refusals. Keep them in the URL, so that a shared link shows them too.
  useEffect(() => setQuery({ refused, done: isDone ? '1' : undefined }), [refused, isDone]);
  return (
    <>
      <header class="page-head">
        <h1>{t.rerun.title}</h1>
        <a class="button" href={failedRunsAddress(rerun)}>
          {t.rerun.failedRunsAddress}
        </a>
      </header>
      <p>
        {rerun.filter.cause !== '' && (
          <>
            {t.rerun.ofCause} <CauseName id={rerun.filter.cause ?? ''} />{' '}
          </>
        )}
        <span class="soft">{t.inGroups(rerun.groups)}</span>
      </p>
      <Loaded watched={found}>
        {(results) => (
          <Results results={results} rerun={rerun} refused={readRefused(refused)} isDone={isDone} show={show} />
        )}
      </Loaded>
      <p class="hint">{t.rerun.shares}</p>
    </>
  );
}

/** Returns the URL of the original failed runs, which stay unchanged. */
function failedRunsAddress({ groups, filter, endedFrom, endedBefore }: Rerun): string {
  const { task_id: task, type, task_tracker: worker, cause } = filter;
  const times = {
    from: endedFrom === 0 ? '' : minuteText(endedFrom),
    to: endedBefore === 0 ? '' : minuteText(endedBefore + 60_000),
  };
  return addressOf('runs', {
    state: 'failed',
    task,
    type,
    worker,
    cause,
    ...times,
    group: groups.length === 1 ? groups[0] : '',
  });
}

function Results(props: {
  results: Response<'StatisticsService/GetRetries'>;
  rerun: Rerun;
  refused: Refused;
  isDone: boolean;
  show: Choice | null;
}): JSX.Element {
  const { results, rerun, refused, isDone, show } = props;
  const counts = new Map(results.counts?.map(({ state = '', count }) => [state.slice(15), num(count)]));
  const countOf = (states: readonly StateName[]): number => sum(states.map((state) => counts.get(state) ?? 0));
  const again = sum([...counts.values()]);
  const notRun = sum(Object.entries(refused).map(([reason, count]) => (blockingReasons.includes(reason) ? 0 : count)));
  const left = isDone ? 0 : Math.max(0, rerun.count - again - notRun);
  const query = Object.fromEntries(route.value.query);
  const choice = (name: Choice | undefined, title: string, count: number): JSX.Element => (
    <a
      href={addressOf('again', { ...query, state: name })}
      aria-current={(show ?? undefined) === name ? 'true' : undefined}
    >
      {title} <span class="count">{formatCount(count)}</span>
    </a>
  );
  return (
    <>
      <p class="rerun-progress">
        <progress max={Math.max(1, again + left)} value={again - countOf(choices.live)} aria-label={t.progress} />
        {t.rerun.ended(formatCount(again - countOf(choices.live)), formatCount(again + left))}
      </p>
      <RefusedRetries refused={refused} />
      {left > 0 && <RemainingRetries rerun={rerun} left={left} refused={refused} />}
      <nav class="choices of-rerun" aria-label={t.state}>
        {choice(undefined, t.rerun.all, again)}
        {(Object.keys(choices) as Choice[]).map((name) => choice(name, t.rerun.choices[name], countOf(choices[name])))}
      </nav>
      {(results.instances ?? []).length === 0 ? (
        <p class="hint">{t.rerun.noneYet}</p>
      ) : (
        <RunTable runs={results.instances ?? []} />
      )}
    </>
  );
}

/** Lists the refused retries by reason. */
function RefusedRetries({ refused }: { refused: Refused }): JSX.Element | null {
  const reasons = Object.entries(refused);
  if (reasons.length === 0) return null;
  return (
    <ul class="not-run">
      {reasons.map(([reason, count]) => (
        <li key={reason} class="warn">
          {t.rerun.refused(count)} {t.rerun.whyRefused[reason] ?? reason}
        </li>
      ))}
    </ul>
  );
}

/** Shows the retries that are still to be started, by this browser or by any other that continues. */
function RemainingRetries({ rerun, left, refused }: { rerun: Rerun; left: number; refused: Refused }): JSX.Element {
  if (progressOf.value.get(rerun.since)?.state === 'starting')
    return (
      <p class="hint">
        {t.rerun.starting(formatCount(left))}{' '}
        <button type="button" class="small" onClick={() => stopRuns(rerun)}>
          {t.stop}
        </button>
      </p>
    );
  // Carry over only TASK_WAITS. All other refused jobs are tried once more.
  const { TASK_WAITS: waiting = 0 } = refused;
  const goOn = (): void =>
    void startRuns(rerun, waiting > 0 ? { TASK_WAITS: waiting } : {}).catch((error: unknown) =>
      notify({ text: errorText(error), isBad: true }),
    );
  const confirm = (): void =>
    ask({
      title: t.againTitle(left),
      body: <p>{rerun.isFromStart ? t.rerun.fromStart : t.rerun.onlyFailed}</p>,
      button: t.runAgain,
      run: () => (goOn(), Promise.resolve(undefined)),
    });
  return (
    <p class="hint">
      {t.rerun.left(formatCount(left))}{' '}
      <ActionButton method="JobService/RetryJobs" class="small" onClick={confirm}>
        {t.rerun.goOn}
      </ActionButton>
    </p>
  );
}
