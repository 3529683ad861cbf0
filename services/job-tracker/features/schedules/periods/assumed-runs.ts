/*
 * Runs from before a task had a data period. If their schedule ran at most once in each unit, each counts for the past
 * period that its time now gives: a period that is left out can still be triggered, and a repeated one cannot be undone.
 */
import {
  firstTimeFor,
  nameOfPeriod,
  type PeriodRule,
  startOfUnit,
  unitFor,
  unitOf,
} from '../../../../../shared/calendar/data-period.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import { isNever, neverAt } from '../../../../../shared/schedule/never.ts';
import { planFromText, planOf, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import type { ObstacleStore } from '../../../core/history/done-work.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { RanTimes } from '../firing/ran-times.ts';
import { findLeaders } from './find-leaders.ts';
import { formerJob } from './former-job.ts';
import { closesPeriod, keptRuns, type LastRun, periodOfRow } from '../../../core/reads/run-periods.ts';
import { kindOf, slotsOf } from './slots.ts';
import type { EnteredRun } from './stored-ledger.ts';
import { ownDefinitions } from './former-job.ts';

export type AssumedStore = ObstacleStore & WithStatus<'listDefinitions' | 'findLastRuns' | 'listSchedules'>;

/** Returns the runs without a period that count for one, oldest first, among stored runs with the newest first. */
export async function assumedRuns(
  store: ObstacleStore,
  rule: PeriodRule,
  stored: readonly InstanceRow[],
): Promise<EnteredRun[]> {
  const found: EnteredRun[] = [];
  for (const run of stored.filter(({ scheduledAt }) => scheduledAt > 0).toReversed()) {
    const [job = Buffer.alloc(0)] = await store.status.findJobs([run.id]);
    const slot = assumedSlot(decodeJob(job), rule, run);
    if (slot !== undefined && (await closesPeriod(store, run))) found.push([slot, run.id]);
  }
  return found;
}

/** Returns the slots for which the last runs of a schedule count, also if the retention has deleted the very last. */
export async function assumedSlots(
  store: AssumedStore,
  row: ScheduleRow,
  rule: PeriodRule,
  stored: readonly InstanceRow[],
): Promise<number[]> {
  const { nodeGroup, taskId, sched, lastAt, createdAt } = row;
  const slots = (await assumedRuns(store, rule, stored)).map(([slot]) => slot);
  if (isPast(rule)) slots.push(...(await followedSlots(store, row, rule, stored)));
  const isLast = ({ scheduledAt }: LastRun): boolean => scheduledAt === lastAt;
  if (lastAt === undefined || lastAt >= createdAt || stored.some(isLast)) return slots;
  const job = await formerJob(store, row, lastAt);
  const slot = job && assumedSlot(job, rule, { nodeGroup, taskId, scheduledAt: lastAt });
  if (slot === undefined) return slots;
  const ends = keptRuns(await store.status.findLastRuns(sched)).filter(({ scheduledAt }) => scheduledAt >= lastAt);
  const closing = await Promise.all(ends.map((end) => closesPeriod(store, end)));
  return ends.some(isLast) && !closing.includes(true) ? slots : [slot, ...slots];
}

/** Returns the slots of the last runs as a follower without times, if it ran at most once in each unit. */
async function followedSlots(
  store: AssumedStore,
  row: ScheduleRow,
  rule: PeriodRule,
  stored: readonly InstanceRow[],
): Promise<number[]> {
  const { status } = store;
  const { nodeGroup, taskId, sched, version } = row;
  const isFollower = (job: Job__Output): boolean => !job.data_period && isNever(job.cron_expression);
  const runs = new Map<string, LastRun>();
  const kept = keptRuns(version > 1 ? await status.findLastRuns(sched) : undefined).filter(({ period }) => !period);
  if (
    kept.length > 0 &&
    (await ownDefinitions(store, { nodeGroup, taskId })).some(({ job }) => isFollower(decodeJob(job)))
  )
    for (const run of kept) runs.set(run.id, run);
  for (const run of stored) {
    const job = decodeJob((await status.findJobs([run.id]))[0] ?? Buffer.alloc(0));
    if (isFollower(job)) runs.set(run.id, { ...run, ...periodOfRow(job, run) });
  }
  const slots: number[] = [];
  for (const run of runs.values())
    if (await closesPeriod(store, run)) slots.push(unitFor(rule, run.nominal ?? run.scheduledAt));
  if (slots.length === 0 || new Set(slots).size < slots.length) return [];
  // Two runs in different units may be those of two nights in a row.
  const lastAt = Math.max(...Array.from(runs.values(), ({ scheduledAt }) => scheduledAt));
  return slots.length <= 2 && (await hadFrequentLeaders(store, row, rule, lastAt)) ? [] : slots;
}

/** Whether a follower has leaders, all of which had several times in a unit by their definition at that time. */
async function hadFrequentLeaders(
  store: AssumedStore,
  row: ScheduleRow,
  rule: PeriodRule,
  at: number,
): Promise<boolean> {
  const leaders = await findLeaders(store, row);
  for (const leader of leaders) {
    if (new RanTimes(leader).since > at) return false;
    const former = await formerJob(store, leader, at);
    const plan = former ? planOf(former, at) : planFromText(leader.plan);
    const spread = spreadOf(leader.nodeGroup, leader.taskId);
    if (!plan || timesWithoutBounds(plan.times, spread).next(at) === neverAt) return false;
    if (slotsOf(plan, rule, spread)?.kind === kindOf(rule)) return false;
  }
  return leaders.length > 0;
}

/** Otherwise, a run at the start of a month may have been for that month or for the one before. */
function isPast({ offset, length }: PeriodRule): boolean {
  return offset + length <= 0;
}

/** Says that the period of the present time is left out because of a run without one. */
export function assumedWarning(rule: PeriodRule, slots: readonly number[], now: number): string | undefined {
  const slot = unitFor(rule, now);
  if (!slots.includes(slot)) return undefined;
  return `the last run had no data_period, so it counts for the period of ${nameOfPeriod(rule, now)}; if that run was for another period, run "lts schedule trigger" with --at ${formatInstant(firstTimeFor(rule, slot))}`;
}

function assumedSlot(
  job: Job__Output,
  rule: PeriodRule,
  { nodeGroup, taskId, scheduledAt }: Pick<InstanceRow, 'nodeGroup' | 'taskId' | 'scheduledAt'>,
): number | undefined {
  const plan = job.data_period || !isPast(rule) ? undefined : planOf(job, scheduledAt);
  const spread = spreadOf(nodeGroup, taskId);
  if (!plan || slotsOf(plan, rule, spread)?.kind !== kindOf(rule)) return undefined;
  const [zone, nominal] = [zoneOf(job.time_zone), job.nominal_time || scheduledAt];
  const unit = unitOf(rule.unit, zone, nominal);
  // A trigger ahead of the unit's time may have been for the period before. A calendar can move that time.
  const times = plan.times.kind === 'cron' && !plan.calendar ? timesWithoutBounds(plan.times, spread) : undefined;
  return (times?.next(startOfUnit(rule.unit, zone, unit)) ?? 0) > nominal ? undefined : unit + rule.offset;
}
