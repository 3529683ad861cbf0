import type { CalendarUse } from '../../../shared/grpc/generated/lts/v1/CalendarUse.ts';
import type { DailyWindow } from '../../../shared/grpc/generated/lts/v1/DailyWindow.ts';
import type { DataPeriod } from '../../../shared/grpc/generated/lts/v1/DataPeriod.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ValuesOf } from '../../../shared/config/settings.ts';
import { parseWeekdays } from '../../../shared/schedule/window-text.ts';
import { definedFields } from './defined-fields.ts';
import type { calendarOptions, firingOptions } from './submit-options.ts';
import { parseTime } from '../options/parse-time.ts';
import { UsageError } from '../usage-error.ts';

type FiringOptions = ValuesOf<typeof firingOptions>;

const dialects = {
  auto: 'CRON_DIALECT_AUTO',
  unix: 'CRON_DIALECT_UNIX',
  quartz: 'CRON_DIALECT_QUARTZ',
  node: 'CRON_DIALECT_NODE',
} as const;
const gaps = {
  skip: 'DST_GAP_POLICY_SKIP',
  'run-before': 'DST_GAP_POLICY_RUN_BEFORE',
  'run-after': 'DST_GAP_POLICY_RUN_AFTER',
} as const;
const overlaps = {
  first: 'DST_OVERLAP_POLICY_FIRST',
  second: 'DST_OVERLAP_POLICY_SECOND',
  both: 'DST_OVERLAP_POLICY_BOTH',
} as const;
const shifts = {
  next: 'CALENDAR_SHIFT_NEXT',
  previous: 'CALENDAR_SHIFT_PREVIOUS',
  skip: 'CALENDAR_SHIFT_SKIP',
} as const;
const misfires = {
  skip: 'MISFIRE_ACTION_SKIP',
  'fire-once': 'MISFIRE_ACTION_FIRE_ONCE',
  'fire-all': 'MISFIRE_ACTION_FIRE_ALL',
} as const;
const strategies = {
  serial: 'BLOCKING_STRATEGY_SERIAL',
  'discard-later': 'BLOCKING_STRATEGY_DISCARD_LATER',
  'cover-early': 'BLOCKING_STRATEGY_COVER_EARLY',
  concurrent: 'BLOCKING_STRATEGY_CONCURRENT',
} as const;

/** Builds the schedule fields from the given options. The server checks whether they go together. Throws UsageError. */
export function firingFromOptions(options: FiringOptions, nowMs: number): Partial<Job> {
  const { repeatEvery, window, rely, blocking } = options;
  return definedFields({
    cron_expression: options.cron,
    cron_dialect: enumValue(dialects, options.dialect),
    time_zone: options.zone,
    dst_gap: enumValue(gaps, options.gap),
    dst_overlap: enumValue(overlaps, options.overlap),
    repeat_interval: repeatEvery,
    repeat_count: options.repeatCount ?? (repeatEvery === undefined || window !== undefined ? undefined : -1),
    repeat_mode: options.fixedDelay === true ? ('REPEAT_MODE_FIXED_DELAY' as const) : undefined,
    rely_on_prev_cycle: rely === undefined ? (blocking === 'concurrent' ? false : undefined) : rely === 'true',
    misfire_policy: orUndefined({
      action: enumValue(misfires, options.misfire),
      threshold: options.misfireThreshold,
      newest: options.misfireNewest,
      window: options.misfireWindow,
    }),
    blocking_policy: orUndefined({ strategy: enumValue(strategies, blocking), limit: options.blockingLimit }),
    start_time: options.start === undefined ? undefined : parseTime('--start', options.start, nowMs),
    end_time: options.end === undefined ? undefined : parseTime('--end', options.end, nowMs),
    daily_window: windowOf(options),
    calendar: calendarFromOptions(options),
    data_period: options.dataPeriod === undefined ? undefined : periodOf(options.dataPeriod),
  });
}

/** Returns the given fields of a schedule's calendar, or undefined if there are none. */
export function calendarFromOptions(options: ValuesOf<typeof calendarOptions>): CalendarUse | undefined {
  return orUndefined({ name: options.calendar, shift: enumValue(shifts, options.shift), open_day: options.openDay });
}

/** Parses unit[:offset[:length]]. */
function periodOf(text: string): DataPeriod {
  const [unit = '', ...numbers] = text.split(':');
  const [offset, length] = numbers.map(Number);
  return definedFields({ unit: `PERIOD_UNIT_${unit.toUpperCase()}` as 'PERIOD_UNIT_DAY', offset, length });
}

function enumValue<K extends string, V>(names: Readonly<Record<K, V>>, word: K | undefined): V | undefined {
  return word === undefined ? undefined : names[word];
}

/** Returns the defined fields, or undefined if there are none. */
function orUndefined<T extends object>(fields: T): ReturnType<typeof definedFields<T>> | undefined {
  const found = definedFields(fields);
  return Object.keys(found).length === 0 ? undefined : found;
}

function windowOf({ window, weekdays }: FiringOptions): DailyWindow | undefined {
  if (window === undefined && weekdays !== undefined)
    throw new UsageError('--weekdays goes with --window; with --cron, put the weekdays into the expression');
  if (window === undefined) return undefined;
  const [from = '', to = '', ...more] = window.split('-');
  if (to === '' || more.length > 0)
    throw new UsageError(`--window ${window} is not a part of the day such as 09:00-17:00`);
  const days = parseWeekdays(weekdays ?? []);
  if (days === undefined)
    throw new UsageError(`--weekdays ${weekdays?.join(',')} are not weekdays such as MON-FRI,SUN`);
  return { from, to, weekdays: days };
}
