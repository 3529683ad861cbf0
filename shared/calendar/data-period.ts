import type { DataPeriod } from '../grpc/generated/lts/v1/DataPeriod.ts';
import { matching, message, oneOf, refuse, requestTime, whole } from '../job/field-checks.ts';
import { dayMs, formatDate, parseDate, toCivilDate, toDayNumber } from '../schedule/civil-date.ts';
import { formatInstant } from '../schedule/instant.ts';
import { type Zone, zoneOf } from '../schedule/zone.ts';

/** A period with its bounds, in milliseconds since 1970 UTC. `date` is the local date of its start. */
export interface FixedPeriod {
  from: number;
  until: number;
  date: string;
}

export type Unit = 'HOUR' | 'DAY' | 'WEEK' | 'MONTH';

/** The rule by which a period follows from a time, with its defaults filled in. */
export interface PeriodRule {
  unit: Unit;
  offset: number;
  length: number;
  zone: string;
}

const hourMs = 3_600_000;

const periodMembers = message({
  unit: oneOf(['HOUR', 'DAY', 'WEEK', 'MONTH'], 'PERIOD_UNIT_'),
  offset: whole(-600, 600, ''),
  length: whole(0, 600, ''),
  from: requestTime,
  until: requestTime,
  date: matching(/^\d{4}-\d\d-\d\d$/, 'give a date such as 2026-10-01', true),
});

/** The check of the field `data_period`. */
export function dataPeriodCheck(value: unknown, field: string): unknown {
  const period = periodMembers(value, field) as DataPeriod;
  const [from, until] = [Number(period.from ?? 0), Number(period.until ?? 0)];
  if (hasUnit(period)) {
    if (from !== 0 || until !== 0 || period.date)
      refuse(`${field}.unit`, period.unit, 'give it without from, until and date');
  } else if (until === 0 || period.offset !== undefined || period.length)
    refuse(`${field}.unit`, undefined, 'give HOUR, DAY, WEEK or MONTH, or only from and until');
  else if (until <= from) refuse(`${field}.until`, until, 'give a time after from');
  return period;
}

function hasUnit({ unit = 'PERIOD_UNIT_UNSPECIFIED' }: DataPeriod): boolean {
  return unit !== 'PERIOD_UNIT_UNSPECIFIED';
}

/** Returns the rule of a job's periods, or undefined if it has none or a fixed one. */
export function periodRuleOf(job: { data_period?: DataPeriod | null; time_zone?: string }): PeriodRule | undefined {
  const { data_period: period, time_zone: zone = '' } = job;
  if (!period || !hasUnit(period)) return undefined;
  const length = period.length || 1;
  return {
    unit: String(period.unit).slice('PERIOD_UNIT_'.length) as Unit,
    offset: period.offset ?? -length,
    length,
    zone,
  };
}

/** Returns the period of a run. Days, weeks and months follow the local dates, whatever their length in hours. */
export function fixedPeriodOf(period: DataPeriod, zoneName: string, scheduledAt: number): FixedPeriod {
  const rule = periodRuleOf({ data_period: period, time_zone: zoneName });
  const [from, until] = rule
    ? [startOf(rule, scheduledAt, rule.offset), startOf(rule, scheduledAt, rule.offset + rule.length)]
    : [Number(period.from ?? 0), Number(period.until)];
  return { from, until, date: period.date || formatDate(unitOf('DAY', zoneOf(zoneName), from)) };
}

/** Names the period for a time. */
export function nameOfPeriod(rule: PeriodRule, time: number): string {
  return nameOfUnit(rule, unitFor(rule, time));
}

/** Names the period that starts with the unit of this number: by its month, its date, or the instant of its hour. */
export function nameOfUnit({ unit, zone }: PeriodRule, number: number): string {
  if (unit === 'HOUR') return formatInstant(startOfUnit(unit, zoneOf(zone), number)) ?? '';
  return formatDate(startOfUnit(unit, zoneOf(''), number) / dayMs).slice(0, unit === 'MONTH' ? 7 : 10);
}

/** Whether two rules differ only in their zones, and these give a time different days, weeks or months. */
export function zonesDisagree(a: PeriodRule | undefined, b: PeriodRule | undefined, time: number): boolean {
  if (!a || !b || a.unit === 'HOUR' || a.unit !== b.unit || a.offset !== b.offset || a.length !== b.length)
    return false;
  return unitOf(a.unit, zoneOf(a.zone), time) !== unitOf(b.unit, zoneOf(b.zone), time);
}

/** Returns the start of the unit that is `count` units after the one that contains `time`. */
function startOf({ unit, zone: name }: PeriodRule, time: number, count: number): number {
  const zone = zoneOf(name);
  if (unit === 'HOUR') return time - ((time + zone.at(time).offset) % hourMs) + count * hourMs;
  return startOfUnit(unit, zone, unitOf(unit, zone, time) + count);
}

/** Returns the number of the unit that contains a time. A date has the same day, week and month in all zones. */
export function unitOf(unit: Unit, zone: Zone, time: number): number {
  const local = time + zone.at(time).offset;
  if (unit === 'HOUR') return Math.floor((time - (local % hourMs)) / hourMs);
  const day = Math.floor(local / dayMs);
  if (unit === 'DAY') return day;
  // Day 0 was a Thursday.
  if (unit === 'WEEK') return Math.floor((day + 3) / 7);
  const { year, month } = toCivilDate(day);
  return year * 12 + month - 1;
}

/** Returns the first instant of the unit with a number. */
export function startOfUnit(unit: Unit, zone: Zone, number: number): number {
  if (unit === 'HOUR') return number * hourMs + ((dayMs - zone.at(number * hourMs).offset) % hourMs);
  if (unit === 'MONTH') return startOfDay(zone, toDayNumber(Math.floor(number / 12), (number % 12) + 1, 1));
  return startOfDay(zone, unit === 'DAY' ? number : 7 * number - 3);
}

/** Returns the number of the unit with which the period for a time starts. */
export function unitFor({ unit, zone, offset }: PeriodRule, time: number): number {
  return unitOf(unit, zoneOf(zone), time) + offset;
}

/** Returns the first time whose period starts with the unit of this number. */
export function firstTimeFor({ unit, zone, offset }: PeriodRule, number: number): number {
  return startOfUnit(unit, zoneOf(zone), number - offset);
}

/** Returns the number of the unit with which a period starts, in whatever zone, or undefined if it has another length. */
export function unitOfPeriod(
  { unit, length }: Pick<PeriodRule, 'unit' | 'length'>,
  { from, until, date }: FixedPeriod,
): number | undefined {
  if (unit === 'HOUR') return until - from === length * hourMs ? Math.floor(from / hourMs) : undefined;
  const [utc, start] = [zoneOf(''), (parseDate(date) ?? 0) * dayMs];
  const number = unitOf(unit, utc, start);
  const end = start + Math.round((until - from) / dayMs) * dayMs;
  return startOfUnit(unit, utc, number) === start && startOfUnit(unit, utc, number + length) === end
    ? number
    : undefined;
}

/** Returns the first instant of a local day. Its midnight may be skipped or repeated. */
function startOfDay(zone: Zone, day: number): number {
  for (let period = zone.at((day - 1) * dayMs); ; period = zone.at(period.end)) {
    const start = Math.max(period.start, day * dayMs - period.offset);
    if (start < period.end) return start;
  }
}
