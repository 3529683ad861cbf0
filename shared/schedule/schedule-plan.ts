import { lruCache } from '../lru-cache.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { type CalendarPlan, calendarPlanOf, shiftOf } from './calendar-plan.ts';
import type { Shift } from './cron-fields.ts';
import { cron, type CronDialect, type GapPolicy, type OverlapPolicy } from './cron.ts';
import { dailyWindow } from './daily-window.ts';
import { grid } from './grid.ts';
import { formatInstant } from './instant.ts';
import { hasNoTimes, isNever, isReboot } from './never.ts';
import { isSpread, spreadOf } from './spread.ts';
import type { Timetable } from './timetable.ts';
import { zoneOf } from './zone.ts';

/** The fire times of a schedule and the policies for its fires. A plain value with times in milliseconds. */
export interface SchedulePlan {
  times: CronTimes | RepeatTimes | WindowTimes;
  calendar?: CalendarPlan;
  /** The bounds of the fires. 0 means no bound. */
  startAt: number;
  endAt: number;
  /** Maximum runs in all, without those of `before`. -1 means no limit. */
  count: number;
  /** The number of runs before the last edit of a schedule, and when it was accepted. */
  before?: { fires: number; createdAt: number };
  misfire: { action: 'SKIP' | 'FIRE_ONCE' | 'FIRE_ALL'; threshold: number; newest: number; window: number };
  /**
   * `limit`: maximum number of simultaneous runs, 0 for any number. `queue`: maximum number of runs that wait for them.
   */
  blocking: { strategy: 'SERIAL' | 'DISCARD_LATER' | 'COVER_EARLY' | 'CONCURRENT'; limit: number; queue: number };
}

interface CronTimes {
  kind: 'cron';
  expression: string;
  dialect: CronDialect;
  zone: string;
  gap: GapPolicy;
  overlap: OverlapPolicy;
  shift?: Shift | undefined;
}

interface RepeatTimes {
  kind: 'repeat';
  /** The earliest fire. Without a given start it is only a phase: the first time of the grid since 1970. */
  first: number;
  interval: number;
  /** Whether the interval counts from the end of a run to the next fire, instead of using a grid. */
  fixedDelay: boolean;
}

interface WindowTimes {
  kind: 'window';
  from: number;
  to: number;
  every: number;
  weekdays: number[];
  zone: string;
}

/** The fields of a job that make it a schedule, decoded or as a user wrote them. */
type ScheduleFields = Pick<
  Job | Job__Output,
  | 'node_group'
  | 'task_id'
  | 'cron_expression'
  | 'cron_dialect'
  | 'time_zone'
  | 'dst_gap'
  | 'dst_overlap'
  | 'trigger_time'
  | 'repeat_interval'
  | 'repeat_count'
  | 'repeat_mode'
  | 'rely_on_prev_cycle'
  | 'misfire_policy'
  | 'blocking_policy'
  | 'start_time'
  | 'end_time'
  | 'daily_window'
  | 'calendar'
  | 'data_period'
  | 'sharding'
  | 'workflow'
>;

/**
 * Minimum interval of a schedule. Every scheduled time makes a row, even without workers and even if it is discarded,
 * so a typing error such as 1 for 1000 must not fill the store.
 */
const minIntervalMs = 100;
const defaultThresholdMs = 60_000;
const defaultNewest = 100;

/**
 * Returns the plan of a job whose fields are valid one by one, or undefined for a one-shot job. Throws INVALID_ARGUMENT
 * for fields that contradict each other, and the errors of the cron expression and the zone.
 *
 * @param now a repeat without a given start has this moment in its grid
 */
export function planOf(job: ScheduleFields, now: number): SchedulePlan | undefined {
  if (job.data_period) zoneOf(job.time_zone ?? '');
  const isCron = (job.cron_expression ?? '') !== '';
  const interval = Number(job.repeat_interval ?? 0);
  const count = job.repeat_count ?? 0;
  if (!isCron && interval === 0 && count === 0 && !job.daily_window) {
    refuseStrayScheduleFields(job);
    return undefined;
  }
  if (isCron) checkCron(job, interval, count);
  else checkRepeat(job, interval, count);
  const startAt = Number(job.start_time ?? 0);
  const endAt = Number(job.end_time ?? 0);
  if (endAt !== 0 && endAt < startAt)
    refuse(
      `end_time is ${endAt} (${formatInstant(endAt)}), before start_time ${startAt} (${formatInstant(startAt)}); nothing would ever fire, give a later end`,
    );
  const plan: SchedulePlan = {
    times: isCron ? cronTimes(job) : job.daily_window ? windowTimes(job, interval) : repeatTimes(job, interval, now),
    // The grid of a repeat already contains trigger_time.
    startAt: isCron || job.daily_window ? Math.max(startAt, Number(job.trigger_time ?? 0)) : startAt,
    endAt,
    count: isCron || count === 0 ? -1 : count,
    misfire: misfireOf(job),
    blocking: isReboot(job.cron_expression ?? '') ? rebootBlocking(job) : blockingOf(job),
  };
  const spread = spreadOf(job.node_group ?? '', job.task_id ?? '');
  // Only the bounds are checked, so that the answer does not depend on the time of the call.
  if (timetableOf(plan, spread).next(0) === undefined) refuse(neverFires(job, plan));
  if (!job.calendar) return plan;
  const candidates = timesWithoutBounds(plan.times, spread);
  return {
    ...plan,
    calendar: calendarPlanOf(job.calendar, job.time_zone ?? '', job.cron_expression ?? '', candidates),
  };
}

/** Whether a job is a schedule with a time from now on. */
export function hasTimeLeft(job: ScheduleFields, now: number): boolean {
  const plan = planOf(job, now);
  return (
    plan !== undefined && timetableOf(plan, spreadOf(job.node_group ?? '', job.task_id ?? '')).next(now) !== undefined
  );
}

/** Converts a plan to its stored text. */
export function planToText(plan: SchedulePlan): string {
  return JSON.stringify(plan);
}

/** Parses a stored plan. */
export function planFromText(text: string): SchedulePlan {
  return JSON.parse(text) as SchedulePlan;
}

/** Parsed expressions. They are shared, because many schedules use the same few. */
const cronCache = lruCache<string, Timetable>(10_000);

/**
 * The scheduled times of a plan. A fixed delay may fire at any moment from its start on: each time follows from an end.
 * With a calendar, these are only the candidates: see calendar/open-timetable.ts.
 *
 * @param spread text that spreads H and the start of @every, the same for a schedule on every node
 */
export function timetableOf({ times, startAt, endAt }: SchedulePlan, spread: string): Timetable {
  return bounded(
    timesWithoutBounds(times, spread),
    startAt === 0 ? undefined : startAt,
    endAt === 0 ? undefined : endAt,
  );
}

/** Returns the times of a plan without its start and end. */
export function timesWithoutBounds(times: SchedulePlan['times'], spread: string): Timetable {
  if (times.kind === 'repeat' && times.fixedDelay) return { next: (from) => Math.max(from, times.first) };
  if (times.kind === 'repeat') return grid(times.first, times.interval);
  if (times.kind === 'window') return dailyWindow(times);
  const { expression, dialect, zone, gap, overlap, shift } = times;
  const own = isSpread(expression) ? spread : '';
  const key = [expression, dialect, zone, gap, overlap, shift, own].join('\n');
  const known = cronCache.get(key);
  if (known !== undefined) return known;
  const timetable = cron({ expression, dialect, zone, gap, overlap, shift, spread: own });
  cronCache.set(key, timetable);
  return timetable;
}

/** Returns the times of a cron expression from the fields of the job. */
export function cronTimes(
  job: Pick<ScheduleFields, 'cron_expression' | 'cron_dialect' | 'time_zone' | 'dst_gap' | 'dst_overlap' | 'calendar'>,
): CronTimes {
  const shift = shiftOf(job.calendar);
  return {
    kind: 'cron',
    expression: job.cron_expression ?? '',
    dialect: enumName(job.cron_dialect, 'CRON_DIALECT_', 'AUTO'),
    zone: job.time_zone ?? '',
    gap: enumName(job.dst_gap, 'DST_GAP_POLICY_', 'DEFAULT'),
    overlap: enumName(job.dst_overlap, 'DST_OVERLAP_POLICY_', 'DEFAULT'),
    ...(shift && { shift }),
  };
}

function repeatTimes(job: ScheduleFields, interval: number, now: number): RepeatTimes {
  const start = Number(job.trigger_time ?? 0) || Number(job.start_time ?? 0);
  const fixedDelay = job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY';
  return { kind: 'repeat', first: start || phaseOf(now, interval), interval, fixedDelay };
}

/** The first time since 1970 of a grid through `time`. It bounds nothing, as the clock may have been ahead at `time`. */
export function phaseOf(time: number, interval: number): number {
  return time % interval;
}

function windowTimes(job: ScheduleFields, every: number): WindowTimes {
  const { from, to, weekdays } = job.daily_window ?? {};
  if (!from) refuse('daily_window.from is not given; give the first time of the day, HH:MM');
  if (!to) refuse('daily_window.to is not given; give the last time of the day, HH:MM');
  return {
    kind: 'window',
    from: timeOfDay(from),
    to: timeOfDay(to),
    every,
    weekdays: [...(weekdays ?? [])],
    zone: job.time_zone ?? '',
  };
}

function misfireOf({ misfire_policy: policy }: ScheduleFields): SchedulePlan['misfire'] {
  const action = enumName<SchedulePlan['misfire']['action']>(policy?.action, 'MISFIRE_ACTION_', 'FIRE_ONCE');
  const given = (['newest', 'window'] as const).find((field) => isSet(policy?.[field]));
  if (given !== undefined && action !== 'FIRE_ALL')
    refuse(
      `misfire_policy.${given} is ${Number(policy?.[given])} with the action ${action}; only FIRE_ALL uses it, so leave it out, or set the action to FIRE_ALL`,
    );
  return {
    action,
    threshold: Number(policy?.threshold ?? defaultThresholdMs),
    newest: policy?.newest || defaultNewest,
    window: Number(policy?.window ?? 0),
  };
}

function blockingOf({ blocking_policy: policy, rely_on_prev_cycle: rely }: ScheduleFields): SchedulePlan['blocking'] {
  const given = policy?.limit ?? 0;
  const strategy = enumName<SchedulePlan['blocking']['strategy']>(
    policy?.strategy,
    'BLOCKING_STRATEGY_',
    rely === false ? 'CONCURRENT' : 'DISCARD_LATER',
  );
  if (strategy === 'CONCURRENT' && rely !== false)
    refuse(
      'blocking_policy.strategy is CONCURRENT while rely_on_prev_cycle is true, which never lets runs overlap; set rely_on_prev_cycle to false, or give another strategy',
    );
  if (strategy !== 'CONCURRENT' && rely === false)
    refuse(
      `blocking_policy.strategy is ${strategy} while rely_on_prev_cycle is false, which lets runs overlap; set rely_on_prev_cycle to true, or the strategy to CONCURRENT`,
    );
  if (given > 0 && strategy !== 'SERIAL' && strategy !== 'CONCURRENT')
    refuse(`blocking_policy.limit is ${given} with the strategy ${strategy}; only SERIAL and CONCURRENT have a limit`);
  return { strategy, limit: strategy === 'CONCURRENT' ? given : 1, queue: strategy === 'SERIAL' ? given || 1 : 0 };
}

/** Each run of a schedule with @reboot is for one worker, and must not wait for that of another. */
function rebootBlocking(job: ScheduleFields): SchedulePlan['blocking'] {
  const given = (['blocking_policy', 'misfire_policy', 'sharding', 'workflow'] as const).find((field) => job[field]);
  if (given !== undefined)
    refuse(`${given} is given, but @reboot runs the job once on each worker that starts; leave it out`);
  return { strategy: 'CONCURRENT', limit: 0, queue: 0 };
}

function checkCron(job: ScheduleFields, interval: number, count: number): void {
  const { cron_expression: expression } = job;
  const ofTimes = (['calendar', 'start_time', 'end_time', 'trigger_time'] as const).find((field) => isSet(job[field]));
  if (ofTimes !== undefined && hasNoTimes(expression ?? ''))
    refuse(`${ofTimes} is given, but ${expression} has no times; leave it out`);
  // Midnight of a leader in Berlin still lies in the former month in UTC.
  if (job.data_period && !job.time_zone && isNever(expression ?? ''))
    refuse(
      'a data_period with @never needs a zone; give the time_zone of the schedule that it follows, which is UTC if that has none',
    );
  if (interval !== 0)
    refuse(`both cron_expression "${expression}" and repeat_interval ${interval} are given; give one of them`);
  if (count !== 0)
    refuse(
      `both cron_expression "${expression}" and repeat_count ${count} are given; a cron ends at end_time, leave repeat_count out`,
    );
  if (job.daily_window)
    refuse(`both cron_expression "${expression}" and daily_window are given; a daily_window goes with repeat_interval`);
  if (isSet(job.repeat_mode))
    refuse(`repeat_mode is ${job.repeat_mode} with cron_expression "${expression}"; it goes with repeat_interval`);
}

function checkRepeat(job: ScheduleFields, interval: number, count: number): void {
  refuseCronOptions(job);
  const delay = job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY';
  if (job.daily_window) {
    if (interval === 0)
      refuse('daily_window is given without repeat_interval; give the interval at which it fires within the window');
    if (interval < 1_000) refuse(`repeat_interval is ${interval} with a daily_window; give 1000 milliseconds or more`);
    if (delay)
      refuse('repeat_mode is FIXED_DELAY with a daily_window; leave repeat_mode out, a window fires at fixed times');
    return;
  }
  if (interval === 0) refuse(`repeat_count is ${count} without repeat_interval; give the interval in milliseconds`);
  if (count === 0)
    refuse(
      `repeat_interval is ${interval} and repeat_count is 0 or left out; give how many runs there are in all, -1 without end`,
    );
  if ((job.time_zone ?? '') !== '' && !job.calendar && !job.data_period)
    refuse(
      `time_zone is "${job.time_zone}" with a repeat, which follows real time; it goes with cron_expression, daily_window, calendar and data_period`,
    );
  if (delay && job.rely_on_prev_cycle === false)
    refuse(
      'repeat_mode is FIXED_DELAY while rely_on_prev_cycle is false; a delay counts from the end of the previous run, so leave rely_on_prev_cycle out',
    );
  if (interval < minIntervalMs)
    refuse(`repeat_interval is ${interval}; give ${minIntervalMs} milliseconds or more, and do more work in each run`);
}

/** Refuses fields of a schedule in a job without one, because the user must have meant something else. */
function refuseStrayScheduleFields(job: ScheduleFields): void {
  refuseCronOptions(job);
  const given = (
    ['time_zone', 'repeat_mode', 'misfire_policy', 'blocking_policy', 'start_time', 'end_time', 'calendar'] as const
  ).find((field) => isSet(job[field]) && !(field === 'time_zone' && job.data_period));
  if (given !== undefined)
    refuse(
      `${given} is given, but the job has no schedule; add cron_expression, or repeat_interval with repeat_count, or leave it out`,
    );
  // true is the default, which clients may fill in.
  if (job.rely_on_prev_cycle === false)
    refuse(
      'rely_on_prev_cycle is false, but the job has no schedule, so it has no previous run; add cron_expression, or repeat_interval with repeat_count, or leave it out',
    );
}

function refuseCronOptions(job: ScheduleFields): void {
  const given = (['cron_dialect', 'dst_gap', 'dst_overlap'] as const).find((field) => isSet(job[field]));
  if (given !== undefined)
    refuse(`${given} is ${job[given]} without cron_expression; give the expression, or leave it out`);
}

function isSet(value: unknown): boolean {
  if (typeof value === 'string') return value !== '' && !value.endsWith('_UNSPECIFIED');
  return value !== undefined && value !== null && Number(value) !== 0;
}

function neverFires(job: ScheduleFields, { times, endAt }: SchedulePlan): string {
  const bounds = isSet(job.start_time) || isSet(job.end_time) ? ' between start_time and end_time' : '';
  if (times.kind === 'cron')
    return `cron_expression is "${times.expression}", which never fires${bounds}; check it with "lts schedule preview"`;
  if (times.kind === 'repeat')
    return `the first fire would be at ${times.first} (${formatInstant(times.first)}), after end_time ${endAt} (${formatInstant(endAt)}); give a later end, or an earlier trigger_time`;
  return `daily_window never fires${bounds}; give a later end_time`;
}

/** Returns the name of an enum value of the contract without its prefix. */
function enumName<T extends string>(value: unknown, prefix: string, unset: T): T {
  return typeof value === 'string' && isSet(value) ? (value.slice(prefix.length) as T) : unset;
}

function timeOfDay(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.split(':').map(Number);
  return ((hours * 60 + minutes) * 60 + seconds) * 1_000;
}

function refuse(message: string): never {
  throw new LtsError('INVALID_ARGUMENT', message);
}

/** Limits a timetable to the fires from `startAt` to `endAt`, both included. Undefined means no limit on that side. */
export function bounded(timetable: Timetable, startAt: number | undefined, endAt: number | undefined): Timetable {
  if (startAt === undefined && endAt === undefined) return timetable;
  return {
    next(from) {
      const fire = timetable.next(startAt === undefined ? from : Math.max(from, startAt));
      return fire === undefined || (endAt !== undefined && fire > endAt) ? undefined : fire;
    },
  };
}
