import type { JSX } from 'preact';
import { inPlainWords } from '../plain-text.ts';
import { formatType } from '../format.ts';
import { PeriodTag, RunDuration } from '../components/run-table.tsx';
import { StateMark, useNeedsPerson } from '../components/state.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { addressOf, runAddress, scheduleAddress } from '../state/address.ts';
import { num, type Response, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { isOverdue } from '../schedules/choices.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

export const maxShownRows = 8;

function Progress({ run }: { run: Run }): JSX.Element {
  if (useNeedsPerson(run)) return <StateMark run={run} />;
  return <span class="soft">{num(run.progress) > 0 ? `${Math.round(num(run.progress) * 100)} %` : ''}</span>;
}

/** List of running jobs with their progress, newest first. */
export function RunningNow(): JSX.Element {
  const found = useWatch('AdminService/ListInstances', {
    states: ['INSTANCE_STATE_EXECUTING'],
    page_size: maxShownRows,
  });
  const runs = found.data?.instances ?? [];
  return (
    <section>
      <div class="section-head">
        <h2>{t.runningNow}</h2>
        <a href={addressOf('runs', { state: 'running' })}>{t.allRuns}</a>
      </div>
      <ul class="brief">
        {runs.map((run) => (
          <li key={run.instance_id} data-row>
            <a class="main" href={runAddress(run.instance_id ?? '')}>
              {inPlainWords(shownTaskId(run.job)) || formatType(run.job?.type)} <PeriodTag run={run} />
            </a>
            <Progress run={run} />
            <span class="soft">
              {/* A workflow gets a new attempt with each restart of its worker. */}
              {run.job?.type === 'lts.workflow' ? (
                <>
                  {t.accepted} <RelativeTime at={num(run.created_at)} />
                </>
              ) : (
                <RunDuration run={run} />
              )}
            </span>
          </li>
        ))}
        {found.data !== undefined && runs.length === 0 && <li class="soft">{t.nothingRuns}</li>}
      </ul>
    </section>
  );
}

/** The schedules that fire next. */
export function FiresNext({
  page,
}: {
  page: Response<'ScheduleService/ListSchedules'> | undefined;
}): JSX.Element | null {
  if (page === undefined) return null;
  const next = (page.schedules ?? [])
    .filter((schedule) => num(schedule.next_fire_time) > 0)
    .toSorted((a, b) => num(a.next_fire_time) - num(b.next_fire_time));
  return (
    <section>
      <div class="section-head">
        <h2>{t.firesNext}</h2>
        <a href="schedules?state=next">{t.pages.schedules}</a>
      </div>
      <ul class="brief">
        {next.slice(0, maxShownRows).map((schedule) => {
          const { node_group: group = '', task_id: task = '' } = schedule.job ?? {};
          const at = num(schedule.next_fire_time);
          return (
            <li key={`${group} ${task}`} data-row>
              <a class="main" href={scheduleAddress(group, task)}>
                {shownTaskId(schedule.job)}
              </a>
              <span class="soft">
                <Time at={at} />
              </span>
              <span class={isOverdue(schedule) ? 'warn' : 'soft'}>
                {isOverdue(schedule) ? (
                  t.overdue
                ) : num(schedule.skipped_time) === at ? (
                  t.skippedTime
                ) : (
                  <RelativeTime at={at} />
                )}
              </span>
            </li>
          );
        })}
        {next.length === 0 && <li class="soft">{t.noSchedules}</li>}
      </ul>
    </section>
  );
}
