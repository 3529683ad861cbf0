import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { backfillFailure } from '../../../../shared/errors/trigger-failure.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { changedFields } from '../../../../shared/job/changed-fields.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { describeChanges } from '../../output/describe-changes.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { formatTime } from '../../output/output.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { scheduleName } from './schedule-call.ts';
import type { backfillOptions, dismissOptions, forecastOptions } from './options.ts';
import type { selectorOptions } from '../../options/common-options.ts';
import { UsageError } from '../../usage-error.ts';
import { printPlan } from '../../output/print-plan.ts';

/** lts schedule backfill: runs the scheduled times of a past period. */
export const backfillSchedule: ClientHandler<ValuesOf<typeof backfillOptions>> = async ({
  options,
  target,
  output,
}) => {
  const name = scheduleName(options);
  const { from, before, dryRun } = options;
  if (options.period !== undefined && (from ?? before) !== undefined)
    throw new UsageError('give either --period, or --from and --before');
  if (from === undefined && options.period === undefined)
    throw new UsageError('give the start of the range, such as --from -7d, or give --period');
  const now = systemClock.now();
  const period = parsePeriod(from, before, now);
  if (period.time_from >= now)
    throw new UsageError(`--from ${from} is not in the past; write a week ago as --from -7d`);
  const request = {
    ...name,
    ...period,
    ...(options.period && { period: options.period }),
    at_once: options.atOnce,
    again: options.again,
    dry_run: dryRun,
  };
  const {
    scheduled_times: times,
    instance_ids: ids,
    periods,
    skipped,
    unknown_times: unknown,
    warnings,
    plan,
  } = await target.call('ScheduleService/BackfillSchedule', request).catch((error: unknown) => {
    throw dryRun ? error : backfillFailure(error);
  });
  const shown = output.isCsv ? [] : periods;
  output.data(
    times.map((time, i) => ({ scheduled_time: time, instance_id: ids[i] ?? '', period: periods[i] })),
    () => ({
      head: ['scheduled', 'instance id', ...(shown.length > 0 ? ['period'] : [])],
      rows: times.map((time, i) => [formatTime(time), ids[i] ?? '', ...shown.slice(i, i + 1)]),
    }),
  );
  printPlan(output, { plan, warnings });
  output.message(
    dryRun
      ? `${counted(times.length, 'time')} would run, nothing was changed`
      : `${counted(times.length, 'time runs', 'times run')} now`,
  );
  if (skipped > 0 && plan.length === 0) output.message(`${skipped} have run already`);
  return unknown.length > 0 ? 'refused' : 'ok';
};

/** lts schedule dismiss: closes failed periods. */
export const dismissPeriods: ClientHandler<ValuesOf<typeof dismissOptions>> = async ({ options, target, output }) => {
  const [name, { period }] = [scheduleName(options), options];
  if (period === undefined) throw new UsageError('give --period; "lts schedule get" lists the open ones');
  const answer = await target.call('ScheduleService/DismissPeriods', { ...name, period, note: options.note ?? '' });
  output.data(answer, () => `${counted(answer.dismissed, 'period')} dismissed`);
  if (answer.dismissed > 0) return 'ok';
  output.message('none of these periods is open; "lts schedule get" lists the open ones');
  return 'notFound';
};

/** lts schedule history: lists the versions of a schedule. */
export const showHistory: ClientHandler<ValuesOf<typeof selectorOptions>> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const { versions } = await target.call('ScheduleService/ListScheduleVersions', name);
  output.data(versions, () => ({
    head: ['version', 'since', 'by', 'change'],
    rows: versions.map(({ version, created_at: at, caller, job }, i) => [
      version,
      formatTime(at),
      caller,
      describeChange(versions[i + 1]?.job, job),
    ]),
  }));
  return 'ok';
};

function describeChange(before: Job__Output | null | undefined, after: Job__Output | null): string {
  if (!before || after === null) return '';
  return describeChanges(changedFields(before, after));
}

/** lts schedule forecast: lists the schedules that fire in a period. */
export const forecast: ClientHandler<ValuesOf<typeof forecastOptions>> = async ({ options, target, output }) => {
  const now = systemClock.now();
  const { group, from, before, limit } = options;
  const request = {
    ...groupFilter(group),
    ...parsePeriod(from, before, now),
    page_size: limit,
  };
  const found = await target.call('ScheduleService/ForecastSchedules', request);
  output.data(found, () => ({
    head: ['task id', 'group', 'type', 'first', 'fires'],
    rows: found.schedules.map(({ task_id: task, node_group: nodeGroup, type, first_at: first, fires }) => [
      task,
      nodeGroup,
      type,
      formatTime(first),
      fires.reduce((all, each) => all + each, 0),
    ]),
  }));
  if (found.more > 0) output.message(`${found.more} more schedules fire; raise --limit`);
  if (found.partial) output.message('there are too many schedules to read all; choose a group, or a shorter time');
  return 'ok';
};
