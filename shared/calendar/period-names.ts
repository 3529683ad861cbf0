import { refuse } from '../job/field-checks.ts';
import { dayMs, parseDate, toCivilDate } from '../schedule/civil-date.ts';
import { formatInstant, parseInstant } from '../schedule/instant.ts';
import { type Zone, zoneOf } from '../schedule/zone.ts';
import { type FixedPeriod, nameOfUnit, type PeriodRule, startOfUnit, unitOf } from './data-period.ts';

const hourMs = 3_600_000;

/** Names a period by its bounds alone, as `nameOfPeriod` does by its rule. */
export function nameOfBounds({ from, until, date }: FixedPeriod): string {
  const days = Math.round((until - from) / dayMs);
  if (days === 0 || Math.abs(until - from - days * dayMs) > hourMs) return formatInstant(from) ?? date;
  const isMonths = date.endsWith('-01') && toCivilDate((parseDate(date) ?? 0) + days).day === 1;
  return isMonths ? date.slice(0, 7) : date;
}

/** Names a range of periods in the form that `parsePeriods` reads. */
export function nameOfRange(rule: PeriodRule, [first, last]: readonly [number, number]): string {
  return nameOfUnit(rule, first) + (last > first ? `..${nameOfUnit(rule, last)}` : '');
}

/** Returns the numbers of the first and the last unit that a name or a range touches. Throws INVALID_ARGUMENT. */
export function parsePeriods(rule: PeriodRule | undefined, text: string): [first: number, last: number] {
  if (rule === undefined) return refuse('period', text, 'the schedule has no data_period; give fire times');
  const zone = zoneOf(rule.zone);
  const spans = text.split('..', 3).map((name) => spanOf(name.trim(), zone));
  const [from, until] = [spans[0]?.[0], spans.at(-1)?.[1]];
  if (from === undefined || until === undefined || spans.length > 2)
    return refuse('period', text, 'give 2026-12, 2026-12-31, 2026-12-31T23, or a range such as 2026-10..2026-12');
  if (until <= from) refuse('period', text, 'give the earlier period first');
  if (rule.unit === 'MONTH' && /\d{4}-\d\d-(?!01)/.test(text.split('..', 1).join()))
    refuse('period', text, 'the periods of the schedule are months; give one such as 2026-12');
  return [unitOf(rule.unit, zone, from), unitOf(rule.unit, zone, until - 1)];
}

function spanOf(name: string, zone: Zone): [from: number, until: number] | undefined {
  const [, month, date, hour] = /^((?:19[7-9]|2\d\d)\d-\d\d)(-\d\d)?(?:T(.+))?$/.exec(name) ?? [];
  const day = parseDate(`${month}${date ?? '-01'}`);
  if (day === undefined) return undefined;
  if (hour !== undefined) {
    const local = /^\d\d(:\d\d)?$/.test(hour) ? parseInstant(`${name.slice(0, 13)}:00:00Z`) : undefined;
    const at = local === undefined ? parseInstant(name) : local - zone.at(local - zone.at(local).offset).offset;
    return at === undefined ? undefined : [at, at + 1];
  }
  const unit = date ? 'DAY' : 'MONTH';
  const number = unitOf(unit, zoneOf(''), day * dayMs);
  return [startOfUnit(unit, zone, number), startOfUnit(unit, zone, number + 1)];
}
