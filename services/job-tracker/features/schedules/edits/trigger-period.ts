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
 * A trigger with its own data says whether it is a sample, which counts for no period (period-coverage.ts).
 *
 * A trigger warns of the work that it repeats. It is refused only while a repair of its period is live.
 */
import {
  firstTimeFor,
  nameOfPeriod,
  type PeriodRule,
  unitFor,
  unitOfPeriod,
} from '../../../../../shared/calendar/data-period.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { PreviewTriggerResponse } from '../../../../../shared/grpc/generated/lts/v1/PreviewTriggerResponse.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import { type Fate, listed, type PlanRow, remark } from '../../../../../shared/rerun/plan.ts';
import { type JoinStore, keptOf } from '../followers/join.ts';
import type { ObstacleStore } from '../../../core/history/done-work.ts';
import { haveSameData } from '../../../core/history/same-data.ts';
import { findLeaders } from '../periods/find-leaders.ts';
import { mayBeOpen } from '../periods/open-slots.ts';
import { type ManualPeriod, type PeriodFacts, type RanSlots, ranSlotsOf } from '../periods/periods.ts';
import { closesPeriod, type LastRun, samplesWithWork, withPeriods } from '../../../core/reads/run-periods.ts';
import { newestRuns, withReruns } from '../../../store/find-runs.ts';
import { rerunIdOf } from '../../../store/rerun-id.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { TriggerOrder } from './trigger-order.ts';
import { checkCoverage, type Coverage } from './period-coverage.ts';

export type TriggerStore = JoinStore & ObstacleStore & WithStatus<'listSchedules'>;

export interface TriggerPeriod extends Pick<ManualPeriod, 'nominal' | 'isRepair'> {
  plan?: PlanRow[];
  preview?: PreviewTriggerResponse;
  /** The error with which the trigger must be refused. */
  refusal?: LtsError | undefined;
}

/** The work that a period has had: see PeriodWork in schedule_service.proto. */
interface Work {
  period: string;
  state: 'done' | 'half_done' | 'live' | 'unknown';
  instance_id: string;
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

/** The choices of a user that decide the period of a trigger. */
export interface TriggerChoice extends Coverage {
  scheduledTime: number;
}

export function choiceOf({
  scheduledTime,
  payload,
  extParams,
  isSample = false,
  isWhole = false,
}: TriggerOrder): TriggerChoice {
  return { scheduledTime, hasOwnData: payload !== undefined || Object.keys(extParams).length > 0, isSample, isWhole };
}

/** Like `checkCoverage`, for a schedule with its facts. */
export function checkChoice(
  row: ScheduleRow,
  facts: PeriodFacts | undefined,
  choice: TriggerChoice,
  now: number,
): void {
  checkCoverage(row.taskId, facts !== undefined && ranSlotsOf(row, facts, now) !== undefined, choice);
}

/** Returns the period of a trigger that may run. Throws NOT_CHANGEABLE. */
export async function triggerPeriod(
  store: TriggerStore,
  row: ScheduleRow,
  facts: PeriodFacts,
  order: TriggerOrder,
  now: number,
): Promise<TriggerPeriod> {
  const period = await planTrigger(store, row, facts, choiceOf(order), now);
  if (period.refusal) throw period.refusal;
  return period;
}

/** Returns the plan of a trigger, with or without a period. */
export function planOf(taskId: string, period: TriggerPeriod | undefined): PlanRow[] {
  return period?.plan ?? listed('RUNS', 'new_run', [taskId]);
}

/** Chooses the period of a trigger, and says if it is repeated. */
export async function planTrigger(
  store: TriggerStore,
  row: ScheduleRow,
  facts: PeriodFacts,
  { scheduledTime, isSample }: TriggerChoice,
  now: number,
): Promise<TriggerPeriod> {
  const record = ranSlotsOf(row, facts, now);
  if (record === undefined) return {};
  const { rule } = record;
  const { nominal } = facts.times.at(scheduledTime || now);
  const own = { nominal, slot: unitFor(rule, nominal) };
  const { periods, samples, isOpen } = await recentPeriods(store, row, record);
  const others = scheduledTime === 0 ? periodsAhead(own, periods, record, now) : [];
  const troubled =
    scheduledTime === 0 && !isSample && others.length === 0 ? troubledPeriod(own, periods, record, now) : undefined;
  const last = troubled && (record.ledger || (await findLeaders(store, row)).length > 0) ? troubled : undefined;
  if (last) others.push(last);
  let chosen = others.findLast(({ slot }) => slot > own.slot) ?? own;
  for (const each of [...others, own].toSorted((a, b) => b.slot - a.slot)) if (await isOpen(each.slot)) chosen = each;
  const isRepair = await isOpen(chosen.slot);
  const known = periods.find(({ slot }) => slot === chosen.slot) ?? chosen;
  const [period, hasRun] = [nameOfPeriod(rule, chosen.nominal), record.ran.has(chosen.slot)];
  const refusal =
    (last && (await liveRepair(store, rule, last, facts.job))) ??
    (hasRun && !isSample ? await liveRepair(store, rule, known, facts.job) : undefined);
  const work = [
    last && last !== chosen ? await workOf(store, record, last) : [],
    isRepair ? [] : await workOf(store, record, known),
  ].flat();
  const againAt = hasRun || isSample ? undefined : laterTimeOf(chosen, record, now);
  const [sample] = await samplesWithWork(store, samples.get(chosen.slot) ?? []);
  const isForLeader = !hasRun && record.ledger === undefined && !scheduledTime && !isSample;
  return {
    ...(chosen !== own && { nominal: chosen.nominal }),
    isRepair,
    refusal,
    preview: { period, work, runs_again_at: againAt ?? 0 },
    plan: [
      listed('RUNS', 'period', [period]),
      remark('NOTE', chosen !== own && otherPeriod(rule, chosen, isRepair)),
      work.flatMap((each) =>
        listed(fateOf(each, period), 'period', [each.period], { text: workWarning(each, period) }),
      ),
      remark('NOTE', isForLeader && `this run counts for ${period}, so no upstream schedule starts another`),
      againAt
        ? listed('NOTE', 'period', [period], {
            text: `the period of ${period} runs again at ${formatInstant(againAt)}, because this run comes before the scheduled time of that period`,
          })
        : [],
      remark('UNCERTAIN', !isSample && sample && repeatedSample(sample)),
    ].flat(),
  };
}

/** Reads the periods of the last runs, oldest first. An open one has had runs, and all have left it open. */
async function recentPeriods(
  store: TriggerStore,
  row: ScheduleRow,
  { rule, entries }: RanSlots,
): Promise<{ periods: Period[]; samples: Map<number, LastRun[]>; isOpen: (slot: number) => Promise<boolean> }> {
  const filter = { nodeGroup: row.nodeGroup, taskId: row.taskId, states: [] };
  const kept = await keptOf(store, row);
  const stored = await withPeriods(store, await newestRuns(store, filter, maxComparedRuns, 1));
  const bySlot = new Map<number, Period & { runs: LastRun[] }>();
  const samples = new Map<number, LastRun[]>();
  for (const run of [...stored, ...kept]) {
    const slot = run.period && unitOfPeriod(rule, run.period);
    if (slot !== undefined && run.isSample) samples.getOrInsert(slot, []).push(run);
    if (slot === undefined || run.isSample) continue;
    const [nominal, isAhead] = [nominalFor(rule, slot, run.nominal), run.nominal > run.scheduledAt];
    bySlot.getOrInsert(slot, { slot, nominal, isAhead, runs: [] }).runs.push(run);
  }
  const isOpen = async (slot: number): Promise<boolean> => {
    for (const run of bySlot.get(slot)?.runs ?? []) if (await closesPeriod(store, run)) return false;
    return bySlot.has(slot) && mayBeOpen(store, entries, kept, slot);
  };
  return { periods: [...bySlot.values()].toSorted((a, b) => a.slot - b.slot), samples, isOpen };
}

/** Returns a refusal if the first run of a period has failed, and its repair is live. A sample is no repair. */
async function liveRepair(
  store: ObstacleStore,
  rule: PeriodRule,
  { nominal, runs = [] }: Period,
  job: Buffer,
): Promise<LtsError | undefined> {
  const repair = runs.findLast((run) => !hasFailed(run));
  if (repair === undefined || repair === runs.at(-1)) return undefined;
  const stored = await store.status.findInstance({ id: repair.id });
  const isRerun = runs.some((run) => rerunIdOf(run) === repair.id);
  if (stored?.endedAt !== 0 || !(isRerun || haveSameData(stored.job, job))) return undefined;
  return new LtsError(
    'NOT_CHANGEABLE',
    `the period of ${nameOfPeriod(rule, nominal)} is being repaired by run ${repair.id}, which is ${stored.state}; wait for its end, or cancel it`,
  );
}

function hasFailed({ state, endedAt }: LastRun): boolean {
  return endedAt > 0 && state !== 'SUCCEEDED';
}

/** Returns the work of a period that is not open, if it has had any. */
async function workOf(
  store: ObstacleStore,
  { rule, ran }: RanSlots,
  { slot, nominal, runs = [] }: Period,
): Promise<Work[]> {
  const period = nameOfPeriod(rule, nominal);
  const good = runs.find((run) => !hasFailed(run));
  for (const run of good ? [good] : runs) {
    if (!(await closesPeriod(store, run))) continue;
    const stored = await store.status.findInstance({ id: run.id });
    const shown = stored && !good ? (await withReruns(store, [stored])).at(-1) : stored;
    const state = good ? (good.endedAt === 0 ? 'live' : 'done') : 'half_done';
    return [{ period, state, instance_id: shown?.id ?? '' }];
  }
  return ran.has(slot) ? [{ period, state: 'unknown', instance_id: '' }] : [];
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
  return `the run is for the period of ${nameOfPeriod(rule, nominal)}, ${reason}; give --period to choose another`;
}

export function repeatedSample({ id }: Pick<LastRun, 'id'>): string {
  return `the sample ${id} may have done part of this period, which runs again`;
}

function fateOf({ period, state }: Work, chosen: string): Fate {
  if (state === 'half_done' || state === 'unknown') return 'UNCERTAIN';
  return period === chosen ? 'RUNS' : 'KEPT';
}

/** @param chosen the period of the new run */
function workWarning({ period, state, instance_id: id }: Work, chosen: string): string {
  const isHalfDone = state === 'half_done';
  const fact = `the period of ${period} has had a run${id && ` (${id})`}${isHalfDone ? ' that may have done part of its work' : ''}`;
  if (period === chosen)
    return `${fact}, so this one may repeat ${isHalfDone ? 'that part' : 'its work, and that of any downstream schedules'}`;
  const how = id ? `with "lts job retry ${id}"` : 'by hand, since it is past the retention';
  return `${fact}, so this one is for the period of ${chosen}${isHalfDone ? `; finish the earlier run ${how}` : ''}`;
}

/** Returns the time at which the schedule will run a period, if that is still to come. */
function laterTimeOf({ slot }: Period, { ledger }: RanSlots, now: number): number | undefined {
  const time = ledger?.times.firstFrom(slot);
  return time?.slot === slot && time.at > now && !time.isClosed && !ledger?.isReopened(slot) ? time.at : undefined;
}
