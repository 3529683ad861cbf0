import type { JSX } from 'preact';
import { summaryOf } from '../../../../shared/schedule/lists/schedule-summary.ts';
import { OpenPeriods } from './open-periods.tsx';
import { RunGrid } from './run-grid.tsx';
import { formatCount, formatFire, formatTime, formatType, zoneMark } from '../format.ts';
import { firesWhen } from '../firing.ts';
import { JobDetails } from '../components/job-details.tsx';
import { Fact } from '../components/fact.tsx';
import { Loaded } from '../components/loaded.tsx';
import { About } from '../components/names.tsx';
import { PeriodTag, RunTable } from '../components/run-table.tsx';
import { ScheduleActions, SkipButton } from '../components/schedule-actions.tsx';
import { StateMark } from '../components/state.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { onDemand, WithWorkflows } from '../components/on-demand.tsx';
import { addressOf, route, scheduleAddress } from '../state/address.ts';
import { num, type Job, type Response, type Run, type Schedule as ScheduleData } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { isOverdue } from './choices.ts';
import { ScheduleMark, unread } from './recent-runs.tsx';
import { inputZone } from '../zones.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

const WithVersions = onDemand(() => import('../forms/versions.tsx'));

/** Formats the scheduled time of a run, or its due time. */
function timeOf(run: Run, { job }: ScheduleData): string {
  const at = num(run.scheduled_time) || num(run.due_at);
  return formatTime(at) + zoneMark(at, inputZone(job));
}

/** Page of one schedule: its open periods, the grid of its runs, and tabs for the rest. */
export function Schedule({ group, task }: { group: string; task: string }): JSX.Element {
  const found = useWatch('ScheduleService/GetSchedule', { node_group: group, task_id: task });
  const runs = useWatch('AdminService/ListInstances', {
    node_group: group,
    task_id: task,
    page_size: 20,
    with_steps: true,
  });
  return (
    <Loaded watched={found}>
      {({ schedule = {} }) => (
        <>
          <header class="page-head">
            <h1>
              <ScheduleMark
                schedule={schedule}
                runs={
                  runs.data === undefined && runs.failure === undefined
                    ? unread
                    : [...(runs.data?.instances ?? []), ...(schedule.last_runs ?? [])]
                }
              />
              <span class="name">{shownTaskId(schedule.job) || task}</span>
            </h1>
            <ScheduleActions schedule={schedule} />
          </header>
          <About job={schedule.job} />
          <Facts schedule={schedule} group={group} />
          <OpenPeriods schedule={schedule} />
          {num(schedule.ended_at) === 0 && <RunGrid schedule={schedule} />}
          <Tabs schedule={schedule} runs={runs} />
        </>
      )}
    </Loaded>
  );
}

/** The parts of the page below the grid. Only the chosen one is loaded, and the address keeps the choice. */
function Tabs(props: { schedule: ScheduleData; runs: Watched<Response<'AdminService/ListInstances'>> }): JSX.Element {
  const { schedule, runs } = props;
  const { job = {} } = schedule;
  const { path, query } = route.value;
  const hasVersions = schedule.state === 'SCHEDULE_STATE_DELETED' || num(schedule.version) > 1;
  const titles = {
    runs: t.lastRuns,
    times: t.nextTimes,
    definition: changeTexts.definition,
    ...(hasVersions && { versions: t.versions }),
  };
  const chosen = Object.keys(titles).find((name) => name === query.get('tab')) ?? 'runs';
  return (
    <section class="tabbed">
      <nav class="page-tabs" aria-label={t.view}>
        {Object.entries(titles).map(([tab, title]) => (
          <a key={tab} href={addressOf(path, { tab })} aria-current={tab === chosen ? 'true' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      {chosen === 'runs' && (
        <>
          <Loaded watched={runs}>{({ instances = [] }) => <LastRuns runs={instances} schedule={schedule} />}</Loaded>
          <nav class="pager" aria-label={t.otherPages}>
            <a href={addressOf('runs', { task: job.task_id, group: job.node_group })}>{t.allRuns}</a>
          </nav>
        </>
      )}
      {chosen === 'times' && <NextTimes schedule={schedule} />}
      {chosen === 'definition' && (
        <>
          {job.workflow && <WithWorkflows>{({ DefinedWorkflow }) => <DefinedWorkflow job={job} />}</WithWorkflows>}
          <JobDetails job={job} schedule={schedule} />
        </>
      )}
      {chosen === 'versions' && <WithVersions>{({ VersionList }) => <VersionList schedule={schedule} />}</WithVersions>}
    </section>
  );
}

/** Lists the stored runs, then the ends that the schedule has kept of deleted ones. */
function LastRuns({ runs, schedule }: { runs: readonly Run[]; schedule: ScheduleData }): JSX.Element {
  const gone = (schedule.last_runs ?? []).filter(({ instance_id: id }) => !runs.some((run) => run.instance_id === id));
  if (runs.length + gone.length === 0) return <p class="hint">{t.neverRan}</p>;
  return (
    <>
      {runs.length > 0 && (
        <RunTable runs={runs} label={t.lastRuns} title={t.scheduledFor} nameOf={(run) => timeOf(run, schedule)} />
      )}
      {gone.length > 0 && (
        <>
          <p class="hint">{t.onlyEndsKept}</p>
          <ol class="times">
            {gone.map((run) => (
              <li key={run.instance_id}>
                <StateMark run={run} /> {timeOf(run, schedule)} <PeriodTag run={run} />
              </li>
            ))}
          </ol>
        </>
      )}
    </>
  );
}

function Facts({ schedule, group }: { schedule: ScheduleData; group: string }): JSX.Element {
  const { job = {} } = schedule;
  const { text, isCode } = firesWhen(job);
  const next = num(schedule.next_fire_time);
  return (
    <dl class="facts">
      <Fact name={t.firesColumn}>
        <span class={isCode ? 'code' : ''}>{text}</span>{' '}
        {!isCode && job.cron_expression !== undefined && <span class="code soft">{job.cron_expression}</span>}
      </Fact>
      <Fact name={t.zone}>{job.time_zone ?? 'UTC'}</Fact>
      {job.calendar !== undefined && (
        <Fact name={t.calendars.one}>
          <a href={addressOf('calendars', { name: job.calendar.name })}>{job.calendar.name}</a>
        </Fact>
      )}
      <Fact name={t.nextTime} class={isOverdue(schedule) ? 'warn' : ''}>
        {next === 0 ? t.noNextTime : <RelativeTime at={next} />} {isOverdue(schedule) && t.overdue}
        {summaryOf(schedule).isNextSkipped && <span class="tag">{t.skippedTime}</span>}
      </Fact>
      <Fact name={t.group}>
        <a href={addressOf('runs', { group })}>{group}</a>
      </Fact>
      <Fact name={t.type}>{formatType(job.type)}</Fact>
      <Chain job={job} />
      {schedule.owner !== undefined && <Fact name={t.declaredBy}>{schedule.owner}</Fact>}
      {/* An ended schedule keeps no count. */}
      {num(schedule.ended_at) === 0 && <Fact name={t.runsSoFar}>{formatCount(summaryOf(schedule).runs)}</Fact>}
      {num(schedule.updated_at) > 0 && (
        <Fact name={t.changed}>
          <Time at={num(schedule.updated_at)} />
        </Fact>
      )}
      {num(schedule.ended_at) > 0 && (
        <Fact name={t.ended}>
          <Time at={num(schedule.ended_at)} />
        </Fact>
      )}
    </dl>
  );
}

/** Names the schedules that start this one, and those that it starts. */
function Chain({ job }: { job: Job }): JSX.Element {
  const { node_group: group = '', task_id: task = '', followers = [], follows_all: needed = [] } = job;
  const found = useWatch('ScheduleService/ListSchedules', { node_group: group, follower: task }).data;
  const leaders = (found?.schedules ?? []).map((each) => each.job?.task_id ?? '');
  const lists = [
    [t.followsAll, needed],
    [t.follows, leaders.filter((name) => !needed.includes(name))],
    [t.followers, followers],
  ] as const;
  return (
    <>
      {lists
        .filter(([, names]) => names.length > 0)
        .map(([title, names]) => (
          <Fact key={title} name={title} class="chain">
            {names.map((name) => (
              <a key={name} href={scheduleAddress(group, name)}>
                {name}
              </a>
            ))}
          </Fact>
        ))}
    </>
  );
}

/** Lists the next fire times in the schedule's zone, each with its distance from now. */
function NextTimes({ schedule }: { schedule: ScheduleData }): JSX.Element {
  const zone = schedule.job?.time_zone ?? 'UTC';
  const times = (schedule.next_fire_times ?? []).map(Number);
  return (
    <div>
      {times.length === 0 ? (
        <p class="hint">{schedule.state === 'SCHEDULE_STATE_SUSPENDED' ? t.suspendedHint : t.noNextTime}</p>
      ) : (
        <ol class="times">
          {times.map((at) => (
            <li key={at}>
              {formatFire(at, zone)}{' '}
              <span class="soft">
                <RelativeTime at={at} />
              </span>{' '}
              {at === times[0] && <SkipButton schedule={schedule} />}
            </li>
          ))}
        </ol>
      )}
    </div>
  );
}
