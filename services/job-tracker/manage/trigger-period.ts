/*
 * The period of a trigger, for a schedule that runs each period once. Without a time, it is that of the present time,
 * unless that would skip back or ahead of the schedule:
 *
 *   a calendar has moved later periods ahead            the first of them that is open, or else the last one
 *   its period is not due, and the one before is open   the one before
 *
 * The one before counts only if the schedule or a leader has started it. Where triggers start all runs, nothing else
 * would run the period of the present time.
 *
 * A trigger that is probably meant as a repair is refused if it would repeat work: the period is half done, or another
 * request has just repaired it.
 */
import {
  firstTimeFor,
  nameOfPeriod,
  type PeriodRule,
  unitFor,
  unitOfPeriod,
} from '../../../shared/calendar/data-period.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { formatInstant } from '../../../shared/schedule/instant.js';
import { type JoinStore, keptOf } from '../complete/join.js';
import type { ObstacleStore } from '../queue/done-work.js';
import { haveSameData } from '../queue/same-data.js';
import { findLeaders } from '../schedule/periods/find-leaders.js';
import { mayBeOpen } from '../schedule/periods/open-slots.js';
import { type ManualPeriod, type PeriodFacts, type RanSlots, ranSlotsOf } from '../schedule/periods/periods.js';
import { closesPeriod, type LastRun, withPeriods } from '../schedule/periods/run-periods.js';
import { newestRuns } from '../store/find-runs.js';
import { retryIdOf } from '../store/retry-id.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { WithStatus } from '../store/status-store.js';
import type { TriggerOrder } from './trigger-order.js';

export type TriggerStore = JoinStore & ObstacleStore & WithStatus<'listSchedules'>;

export interface TriggerPeriod extends Pick<ManualPeriod, 'nominal' | 'isRepair'> {
  warnings: string[];
}

interface Period {
  slot: number;
  nominal: number;
  /** Whether its run stood for a later time than its own. */
  isAhead?: boolean;
  /** Its last runs, newest first. */
  runs?: LastRun[];
}

/** Number of the newest runs from which a trigger learns the outcomes of periods. */
const maxComparedRuns = 100;
/** Time after the success of a repair in which a caller may not know of it. */
const recentRepairMs = 3_600_000;

/** Chooses the period of a trigger, and says if it is repeated. Throws NOT_CHANGEABLE. */
export async function triggerPeriod(
  store: TriggerStore,
  row: ScheduleRow,
  facts: PeriodFacts,
  { scheduledTime, payload, extParams }: TriggerOrder,
  now: number,
): Promise<TriggerPeriod> {
  const record = ranSlotsOf(row, facts, now);
  if (record === undefined) return { warnings: [] };
  const { rule } = record;
  const { nominal } = facts.times.at(scheduledTime || now);
  const own = { nominal, slot: unitFor(rule, nominal) };
  const { periods, isOpen } = await recentPeriods(store, row, record);
  const others = scheduledTime === 0 ? periodsAhead(own, periods, record, now) : [];
  const hasOwnData = payload !== undefined || Object.keys(extParams).length > 0;
  const last =
    scheduledTime === 0 && !hasOwnData && others.length === 0 ? troubledPeriod(own, periods, record, now) : undefined;
  if (last !== undefined && (record.ledger || (await findLeaders(store, row)).length > 0)) {
    await refuseRepaired(store, rule, last, facts.job, now);
    await refuseHalfDone(store, rule, last);
    others.push(last);
  }
  let chosen = others.findLast(({ slot }) => slot > own.slot) ?? own;
  for (const each of [...others, own].toSorted((a, b) => b.slot - a.slot)) if (await isOpen(each.slot)) chosen = each;
  const isRepair = await isOpen(chosen.slot);
  const known = periods.find(({ slot }) => slot === chosen.slot && record.ran.has(slot));
  if (known && !hasOwnData) {
    await refuseRepaired(store, rule, known, facts.job, now);
    if (scheduledTime === 0) await refuseHalfDone(store, rule, known);
  }
  const isOfFailure = isRepair && record.ran.has(chosen.slot);
  const warning = isOfFailure ? undefined : repeatWarning(chosen, record, !scheduledTime, now);
  const counts = hasOwnData && (isOfFailure || (warning === undefined && isDue(record, chosen.slot, now)));
  return {
    ...(chosen !== own && { nominal: chosen.nominal }),
    isRepair,
    warnings: [
      chosen === own ? [] : otherPeriod(rule, chosen, isRepair),
      warning ?? [],
      counts ? ownDataWarning(rule, chosen) : [],
    ].flat(),
  };
}

/** Reads the periods of the last runs, oldest first. An open one has had runs, and all have left it open. */
async function recentPeriods(
  store: TriggerStore,
  row: ScheduleRow,
  { rule, entries }: RanSlots,
): Promise<{ periods: Period[]; isOpen: (slot: number) => Promise<boolean> }> {
  const filter = { nodeGroup: row.nodeGroup, taskId: row.taskId, states: [] };
  const kept = await keptOf(store, row);
  const stored = await withPeriods(store, await newestRuns(store, filter, maxComparedRuns, 1));
  const bySlot = new Map<number, Period & { runs: LastRun[] }>();
  for (const run of [...stored, ...kept]) {
    const slot = run.period && unitOfPeriod(rule, run.period);
    if (slot === undefined) continue;
    const [nominal, isAhead] = [nominalFor(rule, slot, run.nominal), run.nominal > run.scheduledAt];
    if (!bySlot.has(slot)) bySlot.set(slot, { slot, nominal, isAhead, runs: [] });
    bySlot.get(slot)?.runs.push(run);
  }
  const isOpen = async (slot: number): Promise<boolean> => {
    for (const run of bySlot.get(slot)?.runs ?? []) if (await closesPeriod(store, run)) return false;
    return bySlot.has(slot) && mayBeOpen(store, entries, kept, slot);
  };
  return { periods: [...bySlot.values()].toSorted((a, b) => a.slot - b.slot), isOpen };
}

/** Refuses if the first run of a period has failed, and its repair is live or recent. A sample is no repair. */
async function refuseRepaired(
  store: ObstacleStore,
  rule: PeriodRule,
  { nominal, runs = [] }: Period,
  job: Buffer,
  now: number,
): Promise<void> {
  const repair = runs.findLast((run) => !hasFailed(run));
  if (repair === undefined || repair === runs.at(-1) || now - (repair.endedAt || now) >= recentRepairMs) return;
  const stored = await store.status.findInstance({ id: repair.id });
  const isRetry = runs.some((run) => retryIdOf(run) === repair.id);
  if (stored && (isRetry || haveSameData(stored.job, job)))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `the period of ${nameOfPeriod(rule, nominal)} has been run again as ${repair.id}, which is ${repair.state}; to repeat its work all the same, use "lts job retry" on that run, or choose another period with --at`,
    );
}

function hasFailed({ state, endedAt }: LastRun): boolean {
  return endedAt > 0 && state !== 'SUCCEEDED';
}

async function refuseHalfDone(store: ObstacleStore, rule: PeriodRule, { nominal, runs = [] }: Period): Promise<void> {
  if (!runs.every(hasFailed)) return;
  for (const run of runs) {
    if (!(await closesPeriod(store, run))) continue;
    const isStored = (await store.status.findInstance({ id: run.id })) !== undefined;
    const how = isStored ? `with "lts job retry ${run.id} --only-failed"` : 'by hand, since it is past the retention';
    throw new LtsError(
      'NOT_CHANGEABLE',
      `the run for the period of ${nameOfPeriod(rule, nominal)} may have done part of its work; check what it has done and finish it ${how}, or run all of a period with --at`,
    );
  }
}

/** Returns the time of a run, unless an edit of the offset or the zone has given that time another period. */
function nominalFor(rule: PeriodRule, slot: number, time: number): number {
  return unitFor(rule, time) === slot ? time : firstTimeFor(rule, slot);
}

function isDue({ ledger }: RanSlots, slot: number, now: number): boolean {
  return (ledger?.times.firstFrom(slot)?.at ?? Infinity) <= now;
}

/** Returns the later periods whose runs a calendar has moved ahead. */
function periodsAhead(own: Period, periods: readonly Period[], record: RanSlots, now: number): Period[] {
  return periods.filter(({ slot, isAhead }) => slot > own.slot && (record.ledger ? isDue(record, slot, now) : isAhead));
}

/** Returns the last period, if it has had a failure and not only extra runs, and the next one is not due. */
function troubledPeriod(own: Period, periods: readonly Period[], record: RanSlots, now: number): Period | undefined {
  const { rule, ledger, ran } = record;
  const last = periods.findLast(({ slot }) => slot < own.slot);
  if (!last?.runs?.some(hasFailed) || ran.has(own.slot)) return undefined;
  if (ledger === undefined) return own.slot - last.slot <= rule.length ? last : undefined;
  const isPassed = last.runs.some(({ state }) => state === 'MISSED' || state === 'DISCARDED');
  const isOwed = isPassed || ran.has(last.slot) || ledger.isReopened(last.slot);
  return isOwed && !isDue(record, last.slot + 1, now) ? last : undefined;
}

function otherPeriod(rule: PeriodRule, { nominal }: Period, isRepair: boolean): string {
  const reason = isRepair ? 'which has not succeeded' : 'like the last one';
  return `the run is for the period of ${nameOfPeriod(rule, nominal)}, ${reason}; give --at to choose the period`;
}

function ownDataWarning(rule: PeriodRule, { nominal }: Period): string {
  return `this counts as the run for the period of ${nameOfPeriod(rule, nominal)}, and starts any followers; if its payload or parameters cover only part of that, trigger it again without them`;
}

function repeatWarning(
  { slot, nominal }: Period,
  { rule, ledger, ran }: RanSlots,
  isImplied: boolean,
  now: number,
): string | undefined {
  const period = `the period of ${nameOfPeriod(rule, nominal)}`;
  if (ran.has(slot)) return `${period} has had a run, so this one may repeat its work, and that of any followers`;
  if (ledger === undefined) return isImplied ? `this is the run for ${period}, so no leader starts another` : undefined;
  const time = ledger.times.firstFrom(slot);
  const isEarly = time?.slot === slot && time.at > now && !time.isClosed && !ledger.isReopened(slot);
  return isEarly
    ? `${period} runs again at ${formatInstant(time.at)}, because this run is ahead of its time`
    : undefined;
}
