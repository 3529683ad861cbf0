import type { JSX } from 'preact';
import { isOpenFailure } from '../failures/failure-state.tsx';
import { escapeInvisible, formatCount, formatType, shortened } from '../format.ts';
import { addressOf, runAddress } from '../state/address.ts';
import { num, type Queue, type Run } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { Title } from './names.tsx';
import { failedStepsText, liveStates, stateOf, StateMark } from './state.tsx';
import { type Column, Table } from './table.tsx';
import { RelativeTime, Elapsed, Time } from './text.tsx';
import { MainCause } from './wait-causes.tsx';
import { stuckMs } from '../../../../shared/job/limit-fields.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** Whether a group is paused, explicitly or by a limit of 0. */
export function isHeld({ limits }: Queue): boolean {
  return limits?.paused === true || limits?.max_running === 0;
}

/** Returns how long the oldest ready run of a group has waited. */
export function waitOf(queue: Queue): number {
  const since = num(queue.oldest_ready_at);
  return since === 0 ? 0 : Math.max(0, now.value - since);
}

/** Selection of runs for an action, by id. */
export interface RunSelection {
  picked: ReadonlySet<string>;
  toggle: (id: string) => void;
}

function Details({ run }: { run: Run }): JSX.Element {
  const state = stateOf(run);
  if (state === 'EXECUTING') {
    const progress = num(run.progress);
    return (
      <>
        {progress > 0 && <progress value={progress} aria-label={t.progress} />}
        {shortened(t.runMessage(run.progress_text ?? '')) || (run.task_tracker && t.onWorker(run.task_tracker))}
      </>
    );
  }
  const isQueued = state === 'READY' || state === 'WAITING';
  if (isQueued && now.value - num(run.due_at) > stuckMs) return <MainCause id={run.instance_id ?? ''} />;
  const why = failedStepsText(run);
  if (why) return <span class="warn">{why}</span>;
  // A stack trace says nothing in one line.
  const lines = t
    .runMessage(run.message ?? '')
    .split('\n', 3)
    .filter((line) => !/^\s+at /.test(line));
  const text = shortened(lines.join(' · '));
  return <span title={escapeInvisible(text)}>{text}</span>;
}

/** Shows when a run ended, began or will begin, depending on its state. */
function RunTime({ run }: { run: Run }): JSX.Element {
  const ended = num(run.ended_at);
  return stateOf(run) === 'WAITING' ? (
    <RelativeTime at={num(run.due_at)} />
  ) : (
    <Time at={ended === 0 ? num(run.due_at) : ended} />
  );
}

/** Shows how long the last attempt of a run has run. */
export function RunDuration({ run }: { run: Run }): JSX.Element {
  return (
    <span title={t.ranHelp}>
      <Elapsed from={num(run.last_assigned_at)} to={num(run.ended_at)} />
    </span>
  );
}

/** The data period of a run, with a mark if the run does not count for it. */
export function PeriodTag({ run: { period, job } }: { run: Run }): JSX.Element | null {
  return period ? (
    <span class="tag" title={t.dataPeriod}>
      {job?.sample ? t.sampleOf(period) : period}
    </span>
  ) : null;
}

function KeyLink({ run: { job } }: { run: Run }): JSX.Element | null {
  return job?.limit_key ? (
    <a class="soft" href={addressOf('runs', { group: job.node_group, key: job.limit_key })}>
      {job.limit_key}
    </a>
  ) : null;
}

const nameOfTask = ({ job }: Run): string => shownTaskId(job);

const columns = (picks: RunSelection | undefined, nameOf: (run: Run) => string, title: string): Column<Run>[] => [
  ...(picks === undefined
    ? []
    : [
        {
          name: 'pick',
          title: '',
          cell: ({ instance_id: id = '', job }: Run) => (
            <input
              type="checkbox"
              aria-label={t.pick(shownTaskId(job))}
              checked={picks.picked.has(id)}
              onChange={() => picks.toggle(id)}
            />
          ),
        },
      ]),
  { name: 'state-cell', title: t.state, cell: (run) => <StateMark run={run} /> },
  {
    name: 'task',
    title,
    cell: (run) => (
      <a class="main" href={runAddress(run.instance_id ?? '')}>
        {nameOf(run)} {run.period ? <PeriodTag run={run} /> : nameOf === nameOfTask && <Title job={run.job} />}
      </a>
    ),
  },
  {
    name: 'type',
    title: t.type,
    cell: ({ job }) => (
      <a class="soft" href={addressOf('runs', { type: job?.type, group: job?.node_group })}>
        {formatType(job?.type)}
      </a>
    ),
  },
  {
    name: 'group',
    title: t.group,
    cell: ({ job }) => (
      <a class="soft" href={addressOf('runs', { group: job?.node_group })}>
        {job?.node_group}
      </a>
    ),
  },
  { name: 'limit-key', title: t.limitKey, cell: (run) => <KeyLink run={run} /> },
  { name: 'when', title: t.when, cell: (run) => <RunTime run={run} /> },
  { name: 'took', title: t.took, cell: (run) => <RunDuration run={run} /> },
  { name: 'tries', title: t.tries, cell: ({ attempt }) => (num(attempt) > 1 ? formatCount(num(attempt)) : '') },
  {
    name: 'message',
    title: t.message,
    cell: (run) => <Details run={run} />,
  },
];

/** Table of runs. */
export function RunTable(props: {
  runs: readonly Run[];
  label?: string;
  picks?: RunSelection;
  /** Names a run in a table of one task's runs. Type and group are then left out. */
  nameOf?: (run: Run) => string;
  /** Heading of the name column. */
  title?: string;
}): JSX.Element {
  const isShort = props.nameOf !== undefined;
  const hasKeys = !isShort && props.runs.some(({ job }) => job?.limit_key);
  return (
    <Table
      label={props.label ?? t.pages.runs}
      class={`runs ${props.picks === undefined ? '' : 'with-picks'} ${isShort ? 'short' : ''} ${hasKeys ? 'with-keys' : ''}`}
      columns={columns(props.picks, props.nameOf ?? nameOfTask, props.title ?? t.task).filter(({ name }) =>
        name === 'limit-key' ? hasKeys : !isShort || !['type', 'group'].includes(name),
      )}
      rows={props.runs}
      keyOf={({ instance_id: id = '' }) => id}
      classOf={(run) => (isOpenFailure(run) ? 'bad' : '')}
    />
  );
}

/** Whether a run has not ended. */
export function isLive(run: Run): boolean {
  return liveStates.includes(stateOf(run));
}
