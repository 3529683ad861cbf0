/*
 * The period of a trigger, for a schedule that runs each period once. Without a time, it is that of the present time,
 * unless that would skip back or ahead of the schedule:
 *
 *   a calendar has moved later periods ahead            the first of them that is open, or else the last one
 *   its period is not due, and the one before is open   the one before
 *   its period is not due, and the one before half done a refusal, because only a retry can finish that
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
import { mayBeOpen } from '../schedule/periods/open-slots.js';
import { type ManualPeriod, type PeriodFacts, type RanSlots, ranSlotsOf } from '../schedule/periods/periods.js';
import { closesPeriod, type LastRun, withPeriods } from '../schedule/periods/run-periods.js';
import { newestRuns } from '../store/find-runs.js';
import type { ScheduleRow } from '../store/schedule-store.js';

export type TriggerStore = JoinStore & ObstacleStore;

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

/**
 * Chooses the period of a trigger, and says if it is repeated. Throws NOT_CHANGEABLE.
 *
 * @param scheduledTime 0 means now
 */
export async function triggerPeriod(
  store: TriggerStore,
  row: ScheduleRow,
  facts: PeriodFacts,
  scheduledTime: number,
  now: number,
): Promise<TriggerPeriod> {
  const record = ranSlotsOf(row, facts, now);
  if (record === undefined) return { warnings: [] };
  const { rule } = record;
  const { nominal } = facts.times.at(scheduledTime || now);
  const own = { nominal, slot: unitFor(rule, nominal) };
  const { periods, isOpen } = await recentPeriods(store, row, record);
  const others = scheduledTime === 0 ? alternatives(own, periods, record, now) : [];
  for (const each of others) if (each.slot < own.slot) await refuseHalfDone(store, rule, each);
  let chosen = others.findLast(({ slot }) => slot > own.slot) ?? own;
  for (const each of [...others, own].toSorted((a, b) => b.slot - a.slot)) if (await isOpen(each.slot)) chosen = each;
  const isRepair = await isOpen(chosen.slot);
  const warning =
    isRepair && record.ran.has(chosen.slot) ? undefined : repeatWarning(chosen, record, !scheduledTime, now);
  return {
    ...(chosen !== own && { nominal: chosen.nominal }),
    isRepair,
    warnings: [chosen === own ? [] : otherPeriod(rule, chosen, isRepair), warning ?? []].flat(),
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

async function refuseHalfDone(store: ObstacleStore, rule: PeriodRule, { nominal, runs = [] }: Period): Promise<void> {
  if (runs.some(({ state, endedAt }) => state === 'SUCCEEDED' || endedAt === 0)) return;
  for (const run of runs)
    if (await closesPeriod(store, run))
      throw new LtsError(
        'NOT_CHANGEABLE',
        `the run for the period of ${nameOfPeriod(rule, nominal)} may have done part of its work, and the next period is not due; finish it with "lts job retry ${run.id} --only-failed", or choose a period with --at`,
      );
}

/** Returns the time of a run, unless an edit of the offset or the zone has given that time another period. */
function nominalFor(rule: PeriodRule, slot: number, time: number): number {
  return unitFor(rule, time) === slot ? time : firstTimeFor(rule, slot);
}

/** Returns the periods that a trigger without a time may mean, other than that of the present time. */
function alternatives(own: Period, periods: readonly Period[], record: RanSlots, now: number): Period[] {
  const { rule, ledger, ran } = record;
  const isDue = (slot: number): boolean => (ledger?.times.firstFrom(slot)?.at ?? Infinity) <= now;
  const ahead = periods.filter(({ slot, isAhead }) => slot > own.slot && (ledger ? isDue(slot) : isAhead));
  const last = periods.findLast(({ slot }) => slot < own.slot);
  if (ahead.length > 0 || last === undefined || ran.has(own.slot)) return ahead;
  return (ledger ? !isDue(last.slot + 1) : own.slot - last.slot <= rule.length) ? [last] : [];
}

function otherPeriod(rule: PeriodRule, { nominal }: Period, isRepair: boolean): string {
  const reason = isRepair ? 'which has not succeeded' : 'like the last one';
  return `the run is for the period of ${nameOfPeriod(rule, nominal)}, ${reason}; give --at to choose the period`;
}

function repeatWarning(
  { slot, nominal }: Period,
  { rule, ledger, ran }: RanSlots,
  isImplied: boolean,
  now: number,
): string | undefined {
  const period = `the period of ${nameOfPeriod(rule, nominal)}`;
  if (ran.has(slot)) return `${period} has had a run, so this one may repeat its work`;
  if (ledger === undefined) return isImplied ? `this is the run for ${period}, so no leader starts another` : undefined;
  const time = ledger.times.firstFrom(slot);
  const isEarly = time?.slot === slot && time.at > now && !time.isClosed && !ledger.isReopened(slot);
  return isEarly
    ? `${period} runs again at ${formatInstant(time.at)}, because this run is ahead of its time`
    : undefined;
}
