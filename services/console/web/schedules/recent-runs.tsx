import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatFullTime } from '../format.ts';
import { Icon } from '../components/icon.tsx';
import { isLive } from '../components/run-table.tsx';
import { badStates, failedStepsText, lookOf, Mark, stateOf } from '../components/state.tsx';
import { runAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Run, type Schedule } from '../state/calls.ts';
import { connection } from '../state/live.ts';
import { session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { isOverdue } from './choices.ts';

const maxShownRuns = 6;
/** Pause between two reads of a row in view: while one of its runs is live, and for runs that people start. */
const pauseMs = { live: 3_000, idle: 20_000 };
/** Maximum number of schedules whose runs are kept. */
const maxKept = 1_000;

/** Stands for runs that have not been read yet. */
export const unread: readonly Run[] = [];

const kept = new Map<string, Signal<readonly Run[]>>();
session.subscribe((who) => who === undefined && kept.clear());
/** Queue that serializes the searches, so that a long list does not flood the cluster. */
let queue: Promise<unknown> = Promise.resolve();
/** Number of runs that the user has started on this page. Each makes the rows in view read again. */
export const startedRuns = signal(0);

/** Returns the last runs of a schedule, the newest first. `unread` until its row has been in view. */
export function recentRunsOf({ job }: Schedule): Signal<readonly Run[]> {
  const key = `${job?.node_group} ${job?.task_id}`;
  const runs = kept.get(key) ?? signal<readonly Run[]>(unread);
  kept.delete(key);
  kept.set(key, runs);
  if (kept.size > maxKept) kept.delete(kept.keys().next().value ?? '');
  return runs;
}

async function load({ job, last_fire_time: firedAt }: Schedule): Promise<readonly Run[]> {
  const name = { node_group: job?.node_group ?? '', task_id: job?.task_id ?? '' };
  const request = { ...name, page_size: maxShownRuns, with_steps: true };
  const { instances = [] } = await call('AdminService/ListInstances', request);
  if (instances.length > 0 || num(firedAt) === 0) return instances;
  // The retention has deleted the runs of a rare schedule, but not their ends.
  return (await call('ScheduleService/GetSchedule', name)).schedule?.last_runs?.slice(0, maxShownRuns) ?? [];
}

/**
 * Returns the newest run that has ended by itself. Cancelled and discarded ones say nothing about health, nor do those of
 * a deleted schedule.
 */
function lastVerdict(runs: readonly Run[], { former_deleted_at: before, state }: Schedule): Run | undefined {
  const own =
    state === 'SCHEDULE_STATE_DELETED' ? [] : runs.filter((run) => num(run.created_at ?? run.ended_at) > num(before));
  return own.find((run) => stateOf(run) === 'SUCCEEDED' || badStates.includes(stateOf(run)));
}

export function isFailing(runs: readonly Run[], schedule: Schedule = {}): boolean {
  if (schedule.open_periods) return true;
  const last = lastVerdict(runs, schedule);
  return last !== undefined && stateOf(last) !== 'SUCCEEDED';
}

/** The health of a schedule. It is green only if its last run has done all its work. */
export function ScheduleMark({ schedule, runs }: { schedule: Schedule; runs: readonly Run[] }): JSX.Element {
  const name = (schedule.state ?? '').replace('SCHEDULE_STATE_', '') as keyof typeof t.scheduleStates;
  const last = lastVerdict(runs, schedule);
  if (name !== 'ACTIVE')
    return (
      <Mark
        colour={isFailing(runs, schedule) ? 'FAILED' : 'READY'}
        icon={isFailing(runs, schedule) ? 'cross' : 'pause'}
      >
        {t.scheduleStates[name] ?? name}
      </Mark>
    );
  if (isOverdue(schedule))
    return (
      <Mark colour="FAILED" icon="clock">
        {t.overdueMark}
      </Mark>
    );
  if (isFailing(runs, schedule))
    return (
      <Mark colour="FAILED" icon="cross">
        {t.failing}
      </Mark>
    );
  return (
    <Mark {...(last === undefined ? { colour: 'WAITING', icon: 'clock' } : lookOf(last))}>
      {runs === unread ? `${t.loading}…` : num(last?.failed_steps) > 0 ? t.failing : t.scheduleStates.ACTIVE}
    </Mark>
  );
}

/** The last runs of a schedule as a strip, the newest on the right. They are kept up to date while it is in view. */
export function RecentRuns({ schedule }: { schedule: Schedule }): JSX.Element {
  const element = useRef<HTMLSpanElement>(null);
  const [isInView, setInView] = useState(false);
  const runs = recentRunsOf(schedule);
  const isLiveView = connection.value.state === 'live';
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setInView(entries.at(-1)?.isIntersecting === true));
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  useEffect(() => {
    let isWanted = isInView && isLiveView;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = (): void => {
      queue = queue.then(async () => {
        // After a failed read the mark is neutral, unless it was red: an old success says nothing about today.
        if (isWanted && !document.hidden)
          runs.value = await load(schedule).catch(() => (isFailing(runs.value) ? runs.value : []));
        if (isWanted) timer = setTimeout(read, runs.value.some(isLive) ? pauseMs.live : pauseMs.idle);
      });
    };
    read();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [
    isInView,
    isLiveView,
    schedule.last_fire_time,
    schedule.manual_count,
    schedule.next_fire_time,
    startedRuns.value,
  ]);
  return (
    <span ref={element} class="strip">
      {runs.value.toReversed().map((run) => {
        const { colour, icon } = lookOf(run);
        const at = formatFullTime(num(run.ended_at) || num(run.due_at));
        const text = [t.states[stateOf(run)], run.repaired && t.repaired, run.period, failedStepsText(run), at]
          .filter(Boolean)
          .join(', ');
        return (
          <a
            key={run.instance_id}
            href={runAddress(run.instance_id ?? '')}
            title={text}
            aria-label={text}
            class={`state-${colour.toLowerCase()}`}
          >
            <Icon name={icon} />
          </a>
        );
      })}
    </span>
  );
}
