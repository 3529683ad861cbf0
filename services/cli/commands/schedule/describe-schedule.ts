import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { allocationOf, shardCount } from '../../../../shared/job/sharding.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { shiftOf } from '../../../../shared/schedule/calendar-plan.ts';
import { formatInstant, formatLocal } from '../../../../shared/schedule/instant.ts';
import { summaryOf } from '../../../../shared/schedule/lists/schedule-summary.ts';
import { planOf, type SchedulePlan } from '../../../../shared/schedule/schedule-plan.ts';
import { formatWeekdays } from '../../../../shared/schedule/window-text.ts';
import { zoneOf } from '../../../../shared/schedule/zone.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';
import { describeWork } from '../../output/describe-work.ts';
import { formatParams, formatRecord, formatTime, shortName } from '../../output/output.ts';
import { originalTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import type { BlockingPolicy__Output } from '../../../../shared/grpc/generated/lts/v1/BlockingPolicy.ts';

/** Describes a schedule for display, including defaults that its job leaves out. */
export function describeSchedule(schedule: Schedule__Output): string {
  const { job } = schedule;
  const plan = job === null ? undefined : planOf(job, 0);
  const zone = job?.time_zone ?? '';
  return formatRecord([
    ['task id', job?.task_id ?? ''],
    ['original id', originalTaskId(job)],
    ['title', job?.title ?? ''],
    ['description', job?.description.replaceAll(/[\s\p{Cc}]+/gu, ' ') ?? ''],
    ['group', job?.node_group ?? ''],
    ['owner', schedule.owner],
    ['type', job?.type ?? ''],
    ['does', job === null ? '' : describeWork(job)],
    ['archive', job?.script?.archive_url ? `${job.script.archive_url}, SHA-256 ${job.script.archive_sha256}` : ''],
    ['shards', job?.sharding ? shardsText(job.sharding) : ''],
    ['stream', job?.stream ? streamText(job.stream) : ''],
    ['state', scheduleState(schedule)],
    ['params', formatParams(job?.ext_params)],
    ['fires', firesAt(job)],
    ['data period', job?.data_period ? periodText(job.data_period) : ''],
    ['open periods', schedule.open_periods.join(', ')],
    ['followers', job?.followers.join(', ') ?? ''],
    ['follows all of', job?.follows_all.join(', ') ?? ''],
    [
      'clocks',
      plan?.times.kind === 'cron' && zone !== '' ? `gap ${plan.times.gap}, overlap ${plan.times.overlap}` : '',
    ],
    [
      'rely on previous',
      job?.rely_on_prev_cycle === false || plan?.blocking.strategy === 'CONCURRENT'
        ? 'no, runs may overlap'
        : 'yes, never two runs at once',
    ],
    ['misfire', plan === undefined ? '' : misfireText(plan.misfire)],
    [
      'blocking',
      plan === undefined ? '' : blockingText(plan.blocking, job?.data_period ? job.blocking_policy : undefined),
    ],
    ['start', formatTime(job?.start_time ?? 0)],
    ['end', formatTime(job?.end_time ?? 0)],
    ['runs', schedule.ended_at === 0 ? summaryOf(schedule).runs : ''],
    ['last fire', fireTime(schedule.last_fire_time, zone)],
    ['last manual run', fireTime(schedule.last_manual_time ?? 0, zone)],
    ...schedule.last_runs.map(({ scheduled_time: time, state, period }, n): [string, string] => [
      n === 0 ? 'last runs' : '',
      `${fireTime(time, zone)}  ${shortName(state, 'INSTANCE_STATE')}${period && `  for ${period}`}`,
    ]),
    ...schedule.next_fire_times.map((time, n): [string, string] => [
      n === 0 ? 'next fires' : '',
      fireTime(time, zone) + (time === schedule.skipped_time ? '  skipped' : ''),
    ]),
    ['created', formatTime(schedule.created_at)],
    ['updated', formatTime(schedule.updated_at)],
    ['ended', formatTime(schedule.ended_at)],
    ['schedule id', schedule.schedule_id],
  ]);
}

/** Formats a time in the zone of the schedule and in UTC. */
function fireTime(at: number, zone: string): string {
  if (at === 0 || zone === '') return formatTime(at);
  return `${formatLocal(at, zoneOf(zone).at(at).offset)}  ${formatInstant(at) ?? ''}`;
}

function shardsText(sharding: NonNullable<Job__Output['sharding']>): string {
  const { broadcast, parameters, disabled, loads, max_parallel: limit } = sharding;
  const allocation = allocationOf(sharding);
  return [
    broadcast ? 'broadcast' : shardCount(sharding) || 'one for each worker',
    broadcast && (sharding.every_index ? 'every index runs' : 'skips workers that leave'),
    parameters.map((text, index) => `${index}=${text}`).join(', '),
    disabled.length > 0 && `disabled ${disabled.join(',')}`,
    allocation !== 'SHARD_ALLOCATION_UNSPECIFIED' && shortName(allocation, 'SHARD_ALLOCATION'),
    loads.length > 0 && `loads ${loads.join(',')}`,
    limit && `at most ${limit} at a time`,
  ]
    .filter(Boolean)
    .join('; ');
}

function streamText({
  threads,
  fetch_size: size,
  pause,
  windows,
  time_zone: zone,
}: NonNullable<Job__Output['stream']>): string {
  return [
    threads && counted(threads, 'thread'),
    size && `fetch size ${size}`,
    pause !== undefined && `pause ${formatDuration(pause)}`,
    ...windows,
    zone,
  ]
    .filter(Boolean)
    .join('; ');
}

function periodText({ unit, offset, length, from, until }: NonNullable<Job__Output['data_period']>): string {
  if (until !== 0) return `${formatTime(from)} until ${formatTime(until)}`;
  const [name, count] = [shortName(unit, 'PERIOD_UNIT').toLowerCase(), length || 1];
  const start = offset ?? -count;
  const units = count === 1 ? name : counted(count, name);
  const words =
    start === -count
      ? `the ${units} before each fire`
      : start === 0
        ? `the current ${units}`
        : `the ${units} from ${counted(Math.abs(start), name)} ${start < 0 ? 'before' : 'after'} each fire`;
  return `${name}:${start}:${count}, ${words}`;
}

function misfireText({ action, threshold, newest, window }: SchedulePlan['misfire']): string {
  const which =
    action === 'FIRE_ALL'
      ? `, the newest ${newest}${window === 0 ? '' : ` that are no older than ${formatDuration(window)}`}`
      : '';
  return `${action}${which}, when late by more than ${formatDuration(threshold)}`;
}

/** @param ofPeriods the policy that a schedule with data periods has named, or null. Undefined without periods */
function blockingText(
  { strategy, limit, queue }: SchedulePlan['blocking'],
  ofPeriods: BlockingPolicy__Output | null | undefined,
): string {
  const isUnnamed = ofPeriods === null || ofPeriods?.strategy === 'BLOCKING_STRATEGY_UNSPECIFIED';
  if ((isUnnamed && strategy === 'DISCARD_LATER') || (strategy === 'SERIAL' && ofPeriods?.limit === 0))
    return `runs wait for each other if each period has one; otherwise ${strategy}`;
  if (strategy === 'SERIAL') return `SERIAL, ${queue} may wait`;
  if (strategy === 'CONCURRENT') return `CONCURRENT, ${limit === 0 ? 'any number' : `at most ${limit}`} at once`;
  return strategy;
}

/** State of a schedule, such as ACTIVE. */
export function scheduleState({ state }: Schedule__Output): string {
  return shortName(state, 'SCHEDULE_STATE');
}

/** Describes in one line when a schedule fires. */
export function firesAt(job: Job__Output | null): string {
  if (job === null) return '';
  const { calendar } = job;
  if (calendar === null) return timesText(job);
  const zone = job.cron_expression === '' && job.daily_window === null ? ` in ${job.time_zone}` : '';
  const shift = shiftOf(calendar);
  const day = calendar.open_day === 0 ? '' : `, open day ${calendar.open_day}`;
  return `${timesText(job)}, calendar ${calendar.name}${zone}${shift === undefined ? day : `, shift ${shift}`}`;
}

function timesText(job: Job__Output): string {
  const zone = job.time_zone === '' ? '' : ` ${job.time_zone}`;
  if (job.cron_expression !== '') return `${job.cron_expression}${zone}`;
  const every = `every ${formatDuration(job.repeat_interval)}`;
  const { daily_window: window } = job;
  if (window !== null)
    return `${every}, ${window.from}-${window.to}${window.weekdays.length === 0 ? '' : ` on ${formatWeekdays(window.weekdays)}`}${zone}`;
  const after = job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY' ? ' after its end' : '';
  return `${every}${after}${job.repeat_count > 0 ? `, ${job.repeat_count} times` : ''}`;
}
