import { lruCache } from '../../../../../shared/lru-cache.ts';
import {
  type FixedPeriod,
  type PeriodRule,
  type Unit,
  unitOf,
  unitOfPeriod,
} from '../../../../../shared/calendar/data-period.ts';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import { type CronFields, nextTimeOfDay } from '../../../../../shared/schedule/cron-fields.ts';
import { CronTimetable } from '../../../../../shared/schedule/cron-timetable.ts';
import { type SchedulePlan, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import { isSpread } from '../../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import { CronList } from '../../../../../shared/schedule/lists/cron-list.ts';
import { nextListedDay } from '../../../../../shared/schedule/next-local.ts';

/**
 * The numbering of a schedule's slots. A slot gets one run. If the times give each data period at most one run, the
 * slots are these periods, and keep their numbers when the times change. Otherwise they are the times that `shift` or
 * `open_day` moves.
 */
export interface Slots {
  /** Equal for two definitions if their numbers mean the same. */
  kind: string;
  unit: Unit;
  /** Distance from the unit of a nominal time to its slot. */
  offset: number;
  /** The times of the day in milliseconds, each with a slot of its own. Undefined if the slots are periods. */
  timesOfDay?: number[];
  /** Whether each unit has a time, as long as the clocks do not change. */
  isDense: boolean;
}

type Frequency = 'several' | 'each' | 'some';

const longestMs: Record<Unit, number> = { HOUR: 3_600_000, DAY: dayMs, WEEK: 7 * dayMs, MONTH: 31 * dayMs };
/** Number of times by which a frequency is judged. For monthly times, that covers two leap years. */
const sampledTimes = 100;
/** For hourly times of several expressions, this covers a year. */
const sampledListTimes = 9_000;
const maxTimesOfDay = 24;
const frequencies = lruCache<string, Frequency>(10_000);

/** Whether a calendar moves the times of a plan to other days. */
export function isMoved({ times, calendar }: SchedulePlan): boolean {
  return times.kind === 'cron' && (times.shift !== undefined || calendar?.openDay !== undefined);
}

/** Returns the kind of slots that are the periods of a rule. */
export function kindOf({ length, unit }: PeriodRule): string {
  return `${length} ${unit}`;
}

/** Returns the slot of a period among those of a kind, if they are periods with its bounds. */
export function slotOfKind(kind: string, period: FixedPeriod): number | undefined {
  const [length, unit] = kind.split(' ');
  return isKindOfPeriods(kind) ? unitOfPeriod({ unit: unit as Unit, length: Number(length) }, period) : undefined;
}

export function isKindOfPeriods(kind: string): boolean {
  return /^\d/.test(kind);
}

/** Returns the slots of a schedule, or undefined if it has none. */
export function slotsOf(plan: SchedulePlan, rule: PeriodRule | undefined, spread: string): Slots | undefined {
  const { times, calendar } = plan;
  const isMonthly = calendar?.openDay !== undefined;
  const timesOfDay = isMoved(plan) ? timesOfDayIn((timesWithoutBounds(times, spread) as CronTimetable).fields) : [];
  if (rule !== undefined) {
    const { unit, offset } = rule;
    const ofMonths = unit === 'MONTH' && timesOfDay.length === 1 ? 'some' : 'several';
    const frequency = isMonthly ? ofMonths : frequencyOf(times, unit, spread);
    if (frequency !== 'several') return { kind: kindOf(rule), unit, offset, isDense: frequency === 'each' };
  }
  if (timesOfDay.length === 0 || timesOfDay.length > maxTimesOfDay) return undefined;
  const unit = isMonthly ? 'MONTH' : 'DAY';
  return { kind: `${unit} at ${timesOfDay.join()}`, unit, offset: 0, timesOfDay, isDense: false };
}

function timesOfDayIn(fields: CronFields): number[] {
  const times: number[] = [];
  for (
    let at = nextTimeOfDay(fields, 0);
    at !== -1 && times.length <= maxTimesOfDay;
    at = nextTimeOfDay(fields, at + 1)
  )
    times.push(at * 1_000);
  return times;
}

/** Returns how often times come in a unit, without a calendar and without clock changes. */
function frequencyOf(times: SchedulePlan['times'], unit: Unit, spread: string): Frequency {
  if (times.kind === 'repeat' && times.fixedDelay) return 'several';
  const plain = times.kind === 'repeat' ? { ...times, first: 0 } : { ...times, zone: '', shift: undefined };
  const key = JSON.stringify([plain, unit, times.kind === 'cron' && isSpread(times.expression) && spread]);
  const frequency = frequencies.get(key) ?? judge(timesWithoutBounds(plain, spread), unit);
  frequencies.set(key, frequency);
  return frequency;
}

/** Two expressions may share a unit only once in years, which the first times of their list would not show. */
function judge(timetable: Timetable, unit: Unit): Frequency {
  if (!(timetable instanceof CronList)) return sample(timetable, unit);
  if (unit === 'WEEK' || unit === 'MONTH') return sample(timetable, unit, 0, Infinity);
  const { members } = timetable;
  // Two expressions have the same times on each day that they share.
  const days = members.flatMap((a, i) => members.slice(i).map((b) => firstCommonDay(a.fields, b.fields)));
  if (days.some((day) => day !== undefined && sample(timetable, unit, day * dayMs) === 'several')) return 'several';
  return sample(timetable, unit, 0, sampledListTimes);
}

function firstCommonDay(a: CronFields, b: CronFields): number | undefined {
  for (let day = nextListedDay(a, 0); day !== undefined;) {
    const other = nextListedDay(b, day);
    if (other === day || other === undefined) return other;
    day = nextListedDay(a, other);
  }
  return undefined;
}

function sample(timetable: Timetable, unit: Unit, from = 0, count = sampledTimes): Frequency {
  const isInterval = !(timetable instanceof CronTimetable || timetable instanceof CronList);
  const utc = zoneOf('');
  let frequency: Frequency = 'each';
  let last = timetable.next(from);
  // A schedule that only follows others can start at any time.
  if (last === undefined || (from === 0 && timetable.next(last + 1) === undefined)) return 'several';
  for (let i = 0; i < count; i++) {
    const time = timetable.next(last + 1);
    if (time === undefined) break;
    const units = unitOf(unit, utc, time) - unitOf(unit, utc, last);
    // A shorter interval drifts, until two of its times share a unit.
    if (units === 0 || (isInterval && time - last < longestMs[unit])) return 'several';
    if (units > 1) frequency = 'some';
    last = time;
  }
  return frequency;
}
