/*
 * The failed periods of schedules that run each period once. A period opens when its run fails, is lost or is missed, and
 * closes when a later run for it succeeds or a user dismisses it. Samples do neither. The records are stored with the
 * position of the reader of ends, so they outlast the retention, and no failure opens a dismissed period a second time.
 */
import { nameOfUnit, type PeriodRule, periodRuleOf, unitOfPeriod } from '../../../../shared/calendar/data-period.ts';
import { nameOfRange } from '../../../../shared/calendar/period-names.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isOncePerPeriod } from '../../features/schedules/periods/periods.ts';
import { type SlotRange, SlotSet } from '../../features/schedules/periods/slot-set.ts';
import { kindOf } from '../../features/schedules/periods/slots.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import { type RunWithPeriod, withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { runPages } from '../../store/find-runs.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { causeIn, type Problem, subjectOf, titleOf, toProblem } from './problem.ts';

/** The open periods of one schedule. A record without any is kept for a while, so that its end is told. */
export interface OpenPeriods {
  rule: PeriodRule;
  slots: SlotRange[];
  problem: Problem;
}

type Store = WithStatus<'findJobs' | 'findSchedule' | 'listInstances'>;

/** Maximum schedules with open periods in one partition, and the ranges that a problem names. */
const [maxRecords, maxNamedRanges] = [1_000, 3];
/** Time for which ends are read again, since a success that waits for its followers is stored late. */
export const lateSuccessMs = 600_000;

export function isOfTask({ problem }: OpenPeriods, nodeGroup: string, taskId: string): boolean {
  return problem.node_group === nodeGroup && problem.subject === taskId;
}

/** Whether the failure of a run with a period concerns that period. */
export function mayOpenPeriod({ period, isSample, scheduledAt }: RunWithPeriod): boolean {
  return period !== undefined && !isSample && scheduledAt > 0;
}

/** Opens the period of a failed run in a list of records. */
export async function openPeriods(
  store: Store,
  records: OpenPeriods[],
  run: RunWithPeriod,
  now: number,
): Promise<void> {
  const { nodeGroup, taskId, period } = run;
  if (period === undefined || !mayOpenPeriod(run) || run.dismissal) return;
  const schedule = await store.status.findSchedule(nodeGroup, taskId);
  const rule = schedule?.job && isOncePerPeriod(schedule) ? periodRuleOf(decodeJob(schedule.job)) : undefined;
  const slot = rule && unitOfPeriod(rule, period);
  if (rule === undefined || slot === undefined) return;
  const at = records.findIndex((each) => isOfTask(each, nodeGroup, taskId) && kindOf(each.rule) === kindOf(rule));
  if (at < 0 && records.length >= maxRecords) return;
  const before = records[at]?.slots.length ? records[at] : undefined;
  const slots = new SlotSet(before?.slots);
  slots.add(slot);
  const subject = subjectOf(run);
  // A new reason causes a notice.
  const values = { ...subject.values, ...(await titleOf(store, run)), reason: nameOfUnit(rule, slot) };
  const since = Math.min(before?.problem.since ?? Infinity, run.endedAt);
  const problem = toProblem(
    { kind: 'PERIOD_OPEN', ...subject, values, since, instance_id: run.id, cause: causeIn(run) },
    now,
    before?.problem,
  );
  records[at < 0 ? records.length : at] = withSlots({ rule, slots: [], problem }, slots, 'success', now);
}

/** Closes the periods whose last end in a range of time is a success. */
export async function withoutSucceeded(
  store: Store,
  record: OpenPeriods,
  range: { from: number; until: number },
  now: number,
): Promise<OpenPeriods> {
  const { node_group: nodeGroup, subject: taskId } = record.problem;
  const ends: RunWithPeriod[] = [];
  for await (const rows of runPages(store, { nodeGroup, taskId, states: [...failedStates, 'SUCCEEDED'], ...range }))
    ends.push(...(await withListedPeriods(store, rows)).filter(({ isSample }) => !isSample));
  ends.sort((a, b) => a.endedAt - b.endedAt || a.seq - b.seq);
  const slots = new SlotSet(record.slots);
  for (const [slot, state] of new Map(
    ends.map((run) => [run.period && unitOfPeriod(record.rule, run.period), run.state]),
  ))
    if (slot !== undefined && state === 'SUCCEEDED') slots.delete(slot);
  return withSlots(record, slots, 'success', now);
}

/** Closes the periods in these ranges. */
export function withoutDismissed(record: OpenPeriods, ranges: readonly SlotRange[], now: number): OpenPeriods {
  if (ranges.length === 0) return record;
  const slots = new SlotSet(record.slots);
  for (const range of ranges) slots.delete(...range);
  return withSlots(record, slots, 'dismissal', now);
}

export function countOf(slots: readonly SlotRange[]): number {
  return slots.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

function withSlots(
  { rule, problem }: OpenPeriods,
  { ranges: slots }: SlotSet,
  by: 'success' | 'dismissal',
  now: number,
): OpenPeriods {
  if (slots.length === 0)
    return {
      rule,
      slots,
      problem: { ...problem, solvedAt: problem.solvedAt || now, values: { solved_by: by, ...problem.values } },
    };
  const names = slots.slice(0, maxNamedRanges).map((range) => nameOfRange(rule, range));
  const periods = names.join(', ') + (slots.length > names.length ? ', …' : '');
  return {
    rule,
    slots,
    problem: { ...problem, count: countOf(slots), values: { ...problem.values, open_periods: periods } },
  };
}
