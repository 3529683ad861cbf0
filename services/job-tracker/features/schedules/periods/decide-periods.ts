import { nameOfPeriod } from '../../../../../shared/calendar/data-period.ts';
import { maxShiftDays } from '../../../../../shared/schedule/next-local.ts';
import type { PassedTime, ScheduleRow } from '../../../store/schedule-store.ts';
import { isManual } from '../../../store/task-key.ts';
import { firingTimes } from '../calendars/calendars.ts';
import { decideFire, decideOverdue, type DueSchedule, type FireDecision, lastAtAfter } from '../firing/decide-fire.ts';
import type { Ledger } from './ledger.ts';
import type { Occurrence, SlotTime } from './period-times.ts';
import { ledgerOf, type PeriodFacts } from './periods.ts';
import { jobFor } from '../../../core/reads/run-periods.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';

/** Maximum overdue slots of one fire. */
const maxOverdue = 100;
/** Maximum bytes of the jobs that one fire stores with passed times, so that a rerun finds their period. */
const maxPassedBytes = 16 * 1024 * 1024;

type Due = DueSchedule & { row: ScheduleRow };

/**
 * Decides a fire of a schedule with periods or moved times; see ledger.ts. Overdue slots get a fire of their own, which
 * leaves the next time as it is. The timetable of `due` has the candidates.
 */
export function decidePeriods(due: Due, facts: PeriodFacts, now: number, newId: () => string): FireDecision {
  const { row } = due;
  const { times, job } = facts;
  const ledger = ledgerOf(row, facts, now);
  const maxJobs = Math.ceil(maxPassedBytes / job.length);
  const overdue = byScheduledTime(ledger?.overdue(now, Math.min(maxOverdue, maxJobs)) ?? [], row);
  const decision =
    overdue.size > 0
      ? decideOverdue(due, overdue, newId)
      : decideFire(withPeriodTimes(due, facts, ledger, now), now, newId);
  const occurrenceAt = (time: number): Occurrence => overdue.get(time) ?? times.at(time);
  for (const run of decision.runs) {
    const { nominal, slots } = occurrenceAt(run.scheduledAt);
    if (nominal !== run.scheduledAt) run.job = jobFor(job, nominal);
    ledger?.enter(slots, run.id);
  }
  if (ledger === undefined) return decision;
  decision.passed.forEach((time: PassedTime, i) => {
    const { nominal, slots } = occurrenceAt(time.scheduledAt);
    if (i < maxJobs) time.job = jobFor(job, nominal);
    if (times.rule) time.message += ` (period of ${nameOfPeriod(times.rule, nominal)})`;
    // The first row after a very long outage stands for all earlier times too.
    const from = i === 0 && (decision.missed?.from ?? Infinity) < time.scheduledAt ? decision.missed?.from : undefined;
    for (const slot of slots) ledger.passed.add(Math.min(slot, ...(from ? occurrenceAt(from).slots : [])), slot);
  });
  const after = { nextAt: decision.nextAt ?? now, lastAt: lastAtAfter(row, decision) };
  const hasCaughtUp = overdue.size > 0 && decision.runs.length > 0;
  return {
    ...decision,
    periods: { from: row.periods, to: ledger.text({ ...after, ...(hasCaughtUp && { caughtUpAt: now }) }) },
  };
}

/** Gives each slot a scheduled time that no other run has. */
function byScheduledTime(overdue: readonly SlotTime[], { lastAt = -1 }: ScheduleRow): Map<number, SlotTime> {
  const found = new Map<number, SlotTime>();
  for (const each of overdue) {
    let time = each.obstacle === undefined ? Math.max(each.at, lastAt + 1) : each.at;
    while (found.has(time) || time === lastAt) time++;
    found.set(time, each);
  }
  return found;
}

function withPeriodTimes(due: Due, { times, job }: PeriodFacts, ledger: Ledger | undefined, now: number): DueSchedule {
  const { isShifted } = times;
  // Times that meet at the end of the schedule all run.
  const plan = isShifted && due.plan.endAt !== 0 ? { ...due.plan, endAt: due.plan.endAt + maxShiftDays } : due.plan;
  const open = ledger ?? { next: (from: number, until?: number): number | undefined => times.next(from, until)?.at };
  return {
    ...due,
    plan,
    timetable: firingTimes(open, plan, due.timetable, now),
    hasLedger: ledger !== undefined,
    isOwed: times.isOncePerPeriod,
    isQueued: (time) =>
      (isShifted && time % 1_000 > 0) || time <= (ledger?.caughtUpAt ?? -1) || waitsForOthers(due, job, ledger, time),
  };
}

/** Whether the only time of a period waits for the live runs, unless one of them does its work ahead of that time. */
function waitsForOthers({ plan, live }: Due, job: Buffer, ledger: Ledger | undefined, time: number): boolean {
  if (!ledger?.times.isOncePerPeriod || live.length === 0 || plan.blocking.strategy === 'COVER_EARLY') return false;
  const { strategy, limit } = decodeJob(job).blocking_policy ?? {};
  const asksToDrop =
    strategy === 'BLOCKING_STRATEGY_DISCARD_LATER' || (strategy === 'BLOCKING_STRATEGY_SERIAL' && limit !== 0);
  if (asksToDrop && !live.some(({ taskKey }) => isManual(taskKey))) return false;
  const [slot, extraId] = ledger.entries.extra ?? [];
  return slot !== ledger.times.at(time).slots[0] || !live.some(({ id }) => id === extraId);
}
