import { firstTimeFor, nameOfPeriod, type PeriodRule } from '../../../../../shared/calendar/data-period.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import { neverAt } from '../../../../../shared/schedule/never.ts';
import type { Ledger } from './ledger.ts';
import type { PeriodTimes } from './period-times.ts';
import { kindOf } from './slots.ts';

const maxNamedPeriods = 5;
const maxAdvisedPeriods = 12;

export const otherBounds =
  'the new periods have different boundaries, so the next one may overlap the last one or leave a gap';

/**
 * Says which periods an edit leaves without a run, and which time it leaves out.
 *
 * @param assumed the warning about the last run, if that had no period and counts for one
 */
export function editWarnings(
  before: PeriodTimes | undefined,
  after: PeriodTimes,
  ledger: Ledger | undefined,
  now: number,
  assumed: string | undefined,
): string[] {
  const isFollower = after.rule !== undefined && after.next(now)?.at === neverAt;
  if (before?.rule === undefined && (after.isOncePerPeriod || isFollower))
    return [assumed ?? 'earlier runs had no data_period, so the next run may repeat the period of the last one'];
  if (!before?.isOncePerPeriod || after.rule === undefined) return [];
  const rule: PeriodRule = after.rule;
  if (isFollower) {
    if (before.slots?.kind !== kindOf(rule)) return [otherBounds];
    const owed = before.next(now)?.slots.filter((slot) => firstTimeFor(rule, slot) <= now) ?? [];
    return owed.length === 0 ? [] : [`only upstream schedules start this schedule now; ${triggerAdvice(rule, owed)}`];
  }
  if (ledger === undefined || !after.isOncePerPeriod) return ['with the new times, a period can get several runs'];
  const warnings: string[] = [];
  const [old, next] = [before.next(now), after.next(now)];
  const distance = (next?.slots[0] ?? 0) - (old?.slots[0] ?? 0);
  if (before.slots?.kind !== after.slots?.kind || (!after.slots?.isDense && distance % rule.length !== 0))
    warnings.push(otherBounds);
  if (before.slots?.isDense && !after.slots?.isDense && rule.length === 1 && after.plan.calendar?.openDay === undefined)
    warnings.push('the new times leave some periods without a run');
  const lost = ledger.overdue(now, maxNamedPeriods + 1).filter(({ obstacle }) => obstacle !== undefined);
  const dates = lost.map(({ nominal }, i) => (i < maxNamedPeriods ? nameOfPeriod(rule, nominal) : 'later ones'));
  if (dates.length > 0)
    warnings.push(
      `the new time has passed for the period of ${dates.join(', ')}, which is listed as MISSED; run it with "lts schedule backfill"`,
    );
  return warnings.concat(leftOutWarning(ledger, now) ?? []);
}

/** Says whether the first time from `from` on is left out. */
export function leftOutWarning(ledger: Ledger, from: number): string | undefined {
  const { times } = ledger;
  const next = times.next(from);
  if (next === undefined || times.rule === undefined || !ledger.hasRun(next)) return undefined;
  return `${formatInstant(next.at)} is left out, because the period of ${nameOfPeriod(times.rule, next.nominal)} has had its run; if that run did not succeed, retry it, or trigger the schedule if the retention has deleted the run`;
}

/** Says how to run these slots of a follower without times. A trigger repeats a period, so it names no other. */
export function triggerAdvice(rule: PeriodRule, slots: readonly number[]): string {
  const times = slots.slice(0, maxAdvisedPeriods).map((slot) => firstTimeFor(rule, slot));
  const names = times.map((time) => nameOfPeriod(rule, time)).join(', ');
  const more =
    slots.length > times.length ? `; at least ${slots.length - times.length} later periods are open too` : '';
  return `unless an upstream schedule starts this schedule again for the period of ${names}, run "lts schedule trigger" with --at ${times.map(formatInstant).join(', then ')}${more}`;
}
