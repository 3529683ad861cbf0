/*
 * Runs from before a task had a data period. If their schedule ran at most once in each unit, each counts for the past
 * period that its time now gives: a period that is left out can still be triggered, and a repeated one cannot be undone.
 */
import { firstTimeFor, nameOfPeriod, type PeriodRule, unitOf } from '../../../../shared/calendar/data-period.js';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import { formatInstant } from '../../../../shared/schedule/instant.js';
import { planOf } from '../../../../shared/schedule/schedule-plan.js';
import { spreadOf } from '../../../../shared/schedule/spread.js';
import { zoneOf } from '../../../../shared/schedule/zone.js';
import type { ObstacleStore } from '../../queue/done-work.js';
import type { ScheduleRow } from '../../store/schedule-store.js';
import type { InstanceRow, WithStatus } from '../../store/status-store.js';
import { closesPeriod, keptRuns, type LastRun } from './run-periods.js';
import { kindOf, slotsOf } from './slots.js';
import type { EnteredRun } from './stored-ledger.js';

export type AssumedStore = ObstacleStore & WithStatus<'listDefinitions' | 'findLastRuns'>;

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
  const isLast = ({ scheduledAt }: LastRun): boolean => scheduledAt === lastAt;
  if (lastAt === undefined || lastAt >= createdAt || stored.some(isLast)) return slots;
  const former = (await store.status.listDefinitions(nodeGroup, taskId)).find((each) => each.createdAt <= lastAt);
  const job = decodeJob(former?.job ?? Buffer.alloc(0));
  const slot = assumedSlot(job, rule, { nodeGroup, taskId, scheduledAt: lastAt });
  if (slot === undefined) return slots;
  const ends = keptRuns(await store.status.findLastRuns(sched)).filter(({ scheduledAt }) => scheduledAt >= lastAt);
  const closing = await Promise.all(ends.map((end) => closesPeriod(store, end)));
  return ends.some(isLast) && !closing.includes(true) ? slots : [slot, ...slots];
}

/** Says that the period of the present time is left out because of a run without one. */
export function assumedWarning(rule: PeriodRule, slots: readonly number[], now: number): string | undefined {
  const slot = unitOf(rule.unit, zoneOf(rule.zone), now) + rule.offset;
  if (!slots.includes(slot)) return undefined;
  return `the last run had no data_period, so it counts for the period of ${nameOfPeriod(rule, now)}; if it was for another, run "lts schedule trigger" with --at ${formatInstant(firstTimeFor(rule, slot))}`;
}

function assumedSlot(
  job: Job__Output,
  rule: PeriodRule,
  { nodeGroup, taskId, scheduledAt }: Pick<InstanceRow, 'nodeGroup' | 'taskId' | 'scheduledAt'>,
): number | undefined {
  // A run at the start of a month may have been for that month or for the one before.
  if (job.data_period || rule.offset + rule.length > 0) return undefined;
  const plan = planOf(job, scheduledAt);
  if (!plan || slotsOf(plan, rule, spreadOf(nodeGroup, taskId))?.kind !== kindOf(rule)) return undefined;
  return unitOf(rule.unit, zoneOf(job.time_zone || rule.zone), job.nominal_time || scheduledAt) + rule.offset;
}
