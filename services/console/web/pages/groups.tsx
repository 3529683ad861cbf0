import type { JSX } from 'preact';
import { stuckMs } from '../../../../shared/job/limit-fields.ts';
import { formatCount, formatDuration } from '../format.ts';
import { ActionButton, ask } from '../components/dialog.tsx';
import { FirstSteps } from '../components/first-steps.tsx';
import { Loaded } from '../components/loaded.tsx';
import { MissingTrackers } from '../components/missing.tsx';
import { isHeld, waitOf } from '../components/run-table.tsx';
import { type Column, Table } from '../components/table.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { BriefCause } from '../components/wait-causes.tsx';
import { addressOf, runAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Queue, type Request } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { GroupKeys, HeldByKeys, useKeys } from './group-keys.tsx';
import { askGroupLimits } from './limit-dialogs.tsx';
import { askPause, type PauseReply } from './pause-dialog.tsx';

/** A count of runs that links to their list. */
function RunCount({
  queue,
  field,
  state,
}: {
  queue: Queue;
  field: 'ready' | 'waiting' | 'executing';
  state: string;
}): JSX.Element {
  const count = num(queue[field]);
  if (count === 0) return <span class="soft">0</span>;
  return <a href={addressOf('runs', { group: queue.node_group, state })}>{formatCount(count)}</a>;
}

function Running({ queue }: { queue: Queue }): JSX.Element {
  const maxRunning = queue.limits?.max_running;
  return (
    <>
      <RunCount queue={queue} field="executing" state="running" />
      {maxRunning !== undefined && <span class="soft"> / {formatCount(num(maxRunning))}</span>}
    </>
  );
}

function OldestWait({ queue }: { queue: Queue }): JSX.Element | null {
  const wait = waitOf(queue);
  return wait === 0 ? null : <span class={wait > stuckMs ? 'warn' : ''}>{formatDuration(wait)}</span>;
}

function UndeliveredCount({ queue }: { queue: Queue }): JSX.Element {
  const [owed, dead, since] = [num(queue.feedback), num(queue.feedback_dead), num(queue.feedback_unclaimed_since)];
  if (owed === 0) return <span class="soft">0</span>;
  return (
    <span class={dead > 0 || since > 0 ? 'warn' : ''}>
      {formatCount(owed)} {dead > 0 && t.dead(formatCount(dead))} {since > 0 && t.nobodyReceives}
    </span>
  );
}

const columns: () => Column<Queue>[] = () => [
  {
    name: 'task',
    title: t.group,
    cell: (queue) => (
      <a class="main" href={addressOf('runs', { group: queue.node_group })}>
        {queue.node_group}
      </a>
    ),
  },
  { name: 'number', title: t.states.READY, cell: (queue) => <RunCount queue={queue} field="ready" state="ready" /> },
  {
    name: 'oldest',
    title: t.oldest,
    cell: (queue) => <OldestWait queue={queue} />,
  },
  { name: 'number', title: t.states.EXECUTING, cell: (queue) => <Running queue={queue} /> },
  {
    name: 'number',
    title: t.states.WAITING,
    cell: (queue) => <RunCount queue={queue} field="waiting" state="waiting" />,
  },
  {
    name: 'number workers',
    title: t.workers,
    cell: (queue) => (
      <a
        class="soft"
        href={addressOf('nodes', { group: queue.node_group })}
        title={t.freeSlots(formatCount(num(queue.free_slots)))}
      >
        {formatCount(num(queue.workers))}
      </a>
    ),
  },
  { name: 'number owed', title: t.owed, cell: (queue) => <UndeliveredCount queue={queue} /> },
  {
    name: 'message',
    title: t.cause,
    cell: (queue) => (
      <>
        {queue.cause && <BriefCause cause={queue.cause} />}
        <HeldByKeys queue={queue} />
      </>
    ),
  },
  { name: 'actions', title: '', cell: (queue) => <Buttons queue={queue} /> },
];

function Buttons({ queue }: { queue: Queue }): JSX.Element {
  const name = queue.node_group ?? '';
  const wasHeld = isHeld(queue);
  const set = (change: Request<'AdminService/SetGroupLimits'>): Promise<PauseReply> =>
    call('AdminService/SetGroupLimits', { node_group: name, ...change });
  const pause = (): void =>
    askPause({ title: t.pauseGroupTitle(name), help: t.pauseGroupHelp, done: t.groupPaused(name), set });
  const resume = (): void =>
    ask({
      title: t.resumeGroupTitle(name),
      body: <p>{t.resumeGroupHelp(formatCount(num(queue.ready)))}</p>,
      button: t.resume,
      run: async () => {
        await set({ limits: { paused: false, ...(queue.limits?.max_running === 0 && { max_running: -1 }) } });
        return { text: t.groupResumed(name) };
      },
    });
  return (
    <div class="buttons">
      <ActionButton
        method="AdminService/SetGroupLimits"
        group={name}
        class="small"
        onClick={() => askGroupLimits(queue)}
      >
        {t.limits}
      </ActionButton>
      <ActionButton method="AdminService/SetGroupLimits" group={name} class="small" onClick={wasHeld ? resume : pause}>
        {wasHeld ? t.resume : t.pause}
      </ActionButton>
    </div>
  );
}

/** Results that clients have not received yet. */
function UndeliveredResults(): JSX.Element | null {
  const { entries = [], next_page_token: next } = useWatch('AdminService/ListFeedback', { page_size: 50 }).data ?? {};
  if (entries.length === 0) return null;
  const resend = (group: string): void =>
    ask({
      title: t.resendTitle(group),
      body: <p>{t.resendHelp}</p>,
      button: t.resend,
      run: async () => {
        const { resent } = await call('AdminService/ResendFeedback', { submit_node_group: group });
        return { text: t.resent(formatCount(num(resent))) };
      },
    });
  const dead = [...new Set(entries.filter((entry) => entry.dead).map(({ result }) => result?.submit_node_group ?? ''))];
  return (
    <section>
      <div class="section-head">
        <h2>{t.owedResults}</h2>
        {dead.map((group) => (
          <ActionButton key={group} method="AdminService/ResendFeedback" class="small" onClick={() => resend(group)}>
            {t.resendFor(group)}
          </ActionButton>
        ))}
      </div>
      <Table
        label={t.owedResults}
        class="owed"
        rows={entries}
        keyOf={({ result }) => result?.feedback_id ?? ''}
        classOf={(entry) => (entry.dead ? 'bad' : '')}
        columns={[
          {
            name: 'task',
            title: t.task,
            cell: ({ result }) => (
              <a class="main" href={runAddress(result?.instance_id ?? '')}>
                {result?.task_id ?? ''}
              </a>
            ),
          },
          { name: 'group', title: t.receiver, cell: ({ result }) => result?.submit_node_group },
          { name: 'when', title: t.ended, cell: ({ result }) => <Time at={num(result?.ended_at)} /> },
          {
            name: 'next',
            title: t.nextTry,
            cell: (entry) => (entry.dead ? t.gaveUp : <RelativeTime at={num(entry.next_at)} />),
          },
          { name: 'message', title: t.message, cell: (entry) => entry.last_error ?? '' },
        ]}
      />
      {next && <p class="hint">{t.onlyFirst(entries.length)}</p>}
    </section>
  );
}

/** Page of the groups, with their queues, limits and wait causes. */
export function Groups(): JSX.Element {
  const found = useWatch('AdminService/ListQueues', {});
  const keys = useKeys(found.data?.queues ?? []);
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.groups}</h1>
      </header>
      <Loaded watched={found}>
        {({ queues = [], missing = [] }) => (
          <>
            <MissingTrackers addresses={missing} />
            {queues.length === 0 ? (
              <FirstSteps />
            ) : (
              <Table
                label={t.pages.groups}
                class="groups"
                columns={columns()}
                rows={queues.toSorted((a, b) => waitOf(b) - waitOf(a))}
                keyOf={({ node_group: name = '' }) => name}
                classOf={(queue) => (waitOf(queue) > stuckMs ? 'bad' : '')}
              />
            )}
          </>
        )}
      </Loaded>
      {keys && <GroupKeys {...keys} />}
      <UndeliveredResults />
    </>
  );
}
