import type { JSX } from 'preact';
import { OpenFailures } from '../failures/open-failures.tsx';
import { backoffCount, useOpenFailures } from '../failures/open-work.ts';
import { useRef } from 'preact/hooks';
import { formatCount, formatDistance } from '../format.ts';
import { Problems } from '../alerts/problems.tsx';
import { FirstSteps } from '../components/first-steps.tsx';
import { History } from '../components/history.tsx';
import { Icon } from '../components/icon.tsx';
import { openGlobalSearch } from '../components/global-search.tsx';
import { Loaded } from '../components/loaded.tsx';
import { waitOf } from '../components/run-table.tsx';
import { addressOf } from '../state/address.ts';
import { type Cluster, type Node, num, type Queue, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { FiresNext, maxShownRows, RunningNow } from './home-lists.tsx';

const maxShownProblems = 10;

/** Home page: current problems, key numbers, open failures and next fires. */
export function Home(): JSX.Element {
  const cluster = useWatch('AdminService/GetCluster', {});
  const queues = useWatch('AdminService/ListQueues', {});
  const nodes = useWatch('AdminService/ListNodes', {});
  const newest = useNewest(queues.data?.queues);
  const schedules = useWatch('ScheduleService/ListSchedules', {
    state: 'SCHEDULE_STATE_ACTIVE',
    by_next_time: true,
    page_size: maxShownRows,
  }).data;
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.home}</h1>
        <button type="button" class="search-box" onClick={openGlobalSearch}>
          <Icon name="search" /> {t.findAnything} <kbd>Ctrl K</kbd>
        </button>
      </header>
      <Problems maxShown={maxShownProblems} />
      <Loaded watched={queues}>
        {({ queues: list = [] }) => (
          <>
            <Cards queues={list} nodes={nodes.data?.nodes ?? []} />
            <FirstStepsIfEmpty queues={list} newest={newest} />
          </>
        )}
      </Loaded>
      <div class="columns open-work">
        <OpenFailures />
        <History />
      </div>
      <div class="columns">
        <RunningNow />
        <FiresNext page={schedules} />
      </div>
      <SuspendedReminder />
      {cluster.data !== undefined && <Footer cluster={cluster.data} />}
    </>
  );
}

/** Formats the longest wait of ready runs, for a card. */
function longestWait(queues: readonly Queue[]): string {
  const longest = Math.max(0, ...queues.map(waitOf));
  return longest > 1_000 ? t.oldestFor(formatDistance(longest)) : '';
}

/** Cards with key numbers, each of which links to its list. */
function Cards({ queues, nodes }: { queues: readonly Queue[]; nodes: readonly Node[] }): JSX.Element {
  const open = useOpenFailures();
  const sum = (field: 'ready' | 'executing' | 'free_slots' | 'workers'): number =>
    queues.reduce((all, queue) => all + num(queue[field]), 0);
  const threads = nodes.reduce((all, node) => all + (node.coordinator ? 0 : num(node.work_threads)), 0);
  const cards = [
    {
      title: t.failures.openFailures,
      value: open?.text ?? '…',
      href: 'failures',
      isBad: Boolean(open?.count),
      hint: t.spans['7d'],
    },
    {
      title: t.choices.retrying,
      value: formatCount(backoffCount(queues)),
      href: addressOf('runs', { state: 'retrying' }),
      isBad: false,
      hint: t.failures.inBackoff,
    },
    {
      title: t.states.READY,
      value: formatCount(sum('ready')),
      href: addressOf('runs', { state: 'ready' }),
      isBad: false,
      hint: longestWait(queues),
    },
    {
      title: t.states.EXECUTING,
      value: formatCount(sum('executing')),
      href: addressOf('runs', { state: 'running' }),
      isBad: false,
      hint: t.withWorkflows,
    },
    {
      title: t.workers,
      value: formatCount(sum('workers')),
      href: 'nodes',
      isBad: sum('workers') === 0 && queues.length > 0,
      hint: t.freeOfSlots(formatCount(sum('free_slots')), formatCount(threads)),
    },
  ];
  return (
    <div class="cards">
      {cards.map(({ title, value, href, isBad, hint }) => (
        <a key={title} href={href} class={isBad ? 'bad' : ''}>
          <span>{title}</span>
          <strong>{value}</strong>
          <small>{hint}</small>
        </a>
      ))}
    </div>
  );
}

/** Reminder of suspended schedules, which are easily forgotten. */
function SuspendedReminder(): JSX.Element | null {
  const found = useWatch('ScheduleService/ListSchedules', { state: 'SCHEDULE_STATE_SUSPENDED', page_size: 100 }).data;
  const count = found?.schedules?.length ?? 0;
  if (count === 0) return null;
  return (
    <p class="hint">
      <Icon name="pause" />{' '}
      <a href={addressOf('schedules', { state: 'suspended' })}>
        {t.suspendedSchedules(found?.next_page_token === undefined ? formatCount(count) : `${count}+`, count)}
      </a>
    </p>
  );
}

/**
 * Watches the newest run, to find out whether any exists. Skips the call once the cluster has shown ready or running
 * jobs.
 */
function useNewest(queues: readonly Queue[] | undefined): Response<'AdminService/ListInstances'> | undefined {
  const hasWorked = useRef(false);
  hasWorked.current ||= queues?.some((queue) => num(queue.ready) + num(queue.executing) > 0) === true;
  return useWatch(
    'AdminService/ListInstances',
    queues === undefined || hasWorked.current ? undefined : { page_size: 1 },
  ).data;
}

/** Shows getting-started hints as long as nothing has ever run. */
function FirstStepsIfEmpty(props: {
  queues: readonly Queue[];
  newest: Response<'AdminService/ListInstances'> | undefined;
}): JSX.Element | null {
  const { queues, newest } = props;
  const isEmpty = newest !== undefined && (newest.instances ?? []).length === 0 && newest.next_page_token === undefined;
  return isEmpty && queues.every((queue) => num(queue.waiting) === 0) ? <FirstSteps /> : null;
}

function Footer({ cluster }: { cluster: Cluster }): JSX.Element {
  const { map, tzdata = [] } = cluster;
  return (
    <footer class="foot">
      <a href="nodes">
        {t.trackers}: {map?.trackers?.length ?? 0}
      </a>
      <span>
        {t.store}: {cluster.store}
      </span>
      <span>
        {t.registry}: {cluster.registry}
        {cluster.registry_kind && cluster.registry_kind !== 'none' ? ` (${cluster.registry_kind})` : ''}
      </span>
      <span>tzdata {[...new Set(tzdata.map(({ version }) => version))].join(', ')}</span>
    </footer>
  );
}
