import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { type PeriodListDeps, readSchedule } from './list-periods.ts';
import { dayMs } from '../../../../shared/schedule/civil-date.ts';
import { parsePeriods } from '../../../../shared/calendar/period-names.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { BackfillScheduleRequest__Output } from '../../../../shared/grpc/generated/lts/v1/BackfillScheduleRequest.ts';
import type { BackfillScheduleResponse } from '../../../../shared/grpc/generated/lts/v1/BackfillScheduleResponse.ts';
import { derivedId, isId, newId, timeOfId } from '../../../../shared/ids.ts';
import { refuseSeconds } from '../../../../shared/job/field-checks.ts';
import { neverAt } from '../../../../shared/schedule/never.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { timeSlices } from '../../../../shared/time/time-slices.ts';
import { bounded, listed, maxNames, remark, textsOf } from '../../../../shared/rerun/plan.ts';
import { firstTimeFor, nameOfPeriod, type PeriodRule } from '../../../../shared/calendar/data-period.ts';
import { formatInstant } from '../../../../shared/schedule/instant.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { RepairLocks } from '../../core/history/repair-locks.ts';
import type { Occurrence, PeriodTimes } from '../schedules/periods/period-times.ts';
import { ledgerOf } from '../schedules/periods/periods.ts';
import { dismissedAmong, type ListTimes, owedAmong } from './backfill-owed.ts';
import type { ScheduleControl } from '../schedules/edits/schedule-control.ts';
import type { TriggerOrder } from '../schedules/edits/trigger-order.ts';

export interface BackfillDeps extends PeriodListDeps {
  schedules: Pick<ScheduleControl, 'trigger'>;
  repairLocks: RepairLocks;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
  /** Called for each run that this call creates. */
  onStart?: () => unknown;
}

/** Maximum number of runs that one call creates. It equals the limit on a schedule's live runs. */
const maxRuns = 1_000;
/** Number of runs that are created at once. */
const runsPerChunk = 50;
/** Part of the period that is searched without a pause: 30 days. */
const searchStepMs = 30 * 86_400_000;
const tooManyText = `the range has more than ${maxRuns} times that have not run; split it into shorter ranges, and backfill one after the other`;
const noTimesText = 'has no scheduled times of its own; run a past period with "lts schedule trigger --period"';
const notDueText = 'no scheduled time for these periods has passed yet';
const againText = 'all work of these scheduled times, including work that has succeeded';

/**
 * Creates runs for the scheduled times of a period. Their ids are derived from the call's id and their time, so a
 * repeated call creates no duplicates. The calls of a schedule take turns, so that each sees the runs of the one before.
 */
export async function backfill(
  deps: BackfillDeps,
  request: BackfillScheduleRequest__Output,
): Promise<BackfillScheduleResponse> {
  return deps.repairLocks.run({ nodeGroup: request.node_group, taskId: request.task_id }, () => fill(deps, request));
}

async function fill(deps: BackfillDeps, request: BackfillScheduleRequest__Output): Promise<BackfillScheduleResponse> {
  const { clock, checkStart } = deps;
  const { node_group: nodeGroup, task_id: taskId, at_once: atOnce, again } = request;
  const now = clock.now();
  check(request, now);
  const { row, facts, record } = await readSchedule(deps, { nodeGroup, taskId });
  const ledger = ledgerOf(row, facts, now);
  const { rule } = facts.times;
  const times = await requestedTimes(deps, row, facts.times, request, now);
  const list = listerOf(record?.rule);
  const all = { owed: times, done: [], unknown: [], rows: [], storedIds: [] };
  const { owed: open, done, unknown, rows, storedIds } = again ? all : await owedAmong(deps, row, times, ledger, list);
  const hasNoTimes = facts.times.next(now)?.at === neverAt;
  const note = hasNoTimes ? `schedule ${taskId} ${noTimesText}` : request.period && times.length === 0 && notDueText;
  const dismissed = again ? await dismissedAmong(deps, row, times, ledger, list) : [];
  const found = [...rows, ...dismissed, ...remark('NOTE', note)];
  const reply = (runs: readonly Occurrence[], ids: string[]): BackfillScheduleResponse => ({
    scheduled_times: runs.map(({ at }) => at),
    instance_ids: ids,
    periods: rule ? runs.map(({ nominal }) => nameOfPeriod(rule, nominal)) : [],
    skipped: times.length - runs.length - unknown.length,
    unknown_times: unknown.map(({ at }) => at),
    warnings: textsOf(found),
    plan: bounded([
      ...found,
      ...list('KEPT', without(done, new Set(runs))),
      ...list('RUNS', runs),
      ...remark('RUNS', again && runs.length > 0 && againText),
    ]),
  });
  if (open.length > maxRuns) throw new LtsError('INVALID_ARGUMENT', tooManyText);
  if (request.dry_run) return reply(open, []);
  const callId = request.instance_id || newId(now);
  const idOf = ({ nominal }: Occurrence): string => derivedId(`backfill ${callId} ${nominal}`, timeOfId(callId));
  const ids = await triggerAll(
    deps,
    open.map((time) => ({
      nodeGroup,
      taskId,
      scheduledTime: time.at,
      nominal: time.nominal,
      // The schedule itself, or a rerun, may run the period meanwhile.
      isOnlyFirst: !again && ledger?.hasRun(time) === false,
      isRepair: !again,
      extParams: {},
      payload: undefined,
      atOnce: atOnce || 1,
      checkStart,
      instanceId: idOf(time),
    })),
  );
  // A call that was sent again has skipped the runs of its first try.
  const earlier = storedIds.filter((id) => timeOfId(id) === timeOfId(callId));
  const own = new Set([...earlier, ...ids]);
  const started = (earlier.length > 0 ? times : open).filter((time) => own.has(idOf(time)));
  return reply(started, started.map(idOf));
}

function without(times: readonly Occurrence[], others: ReadonlySet<Occurrence>): Occurrence[] {
  return times.filter((time) => !others.has(time));
}

/** @param rule the periods of a schedule that runs each once */
function listerOf(rule: PeriodRule | undefined): ListTimes {
  const nameOf = ({ at, nominal }: Occurrence): string =>
    rule ? nameOfPeriod(rule, nominal) : (formatInstant(at) ?? '');
  return (fate, times, text = '') =>
    listed(fate, rule ? 'period' : 'time', times.slice(0, maxNames).map(nameOf), { count: times.length, text });
}

async function triggerAll({ schedules, onStart }: BackfillDeps, orders: readonly TriggerOrder[]): Promise<string[]> {
  const ids: string[] = [];
  for (let at = 0; at < orders.length; at += runsPerChunk) {
    const results = await Promise.allSettled(
      orders.slice(at, at + runsPerChunk).map((order) => schedules.trigger(order)),
    );
    for (const { value } of results.filter((each) => each.status === 'fulfilled')) {
      ids.push(value.instanceId);
      if (value.instanceId !== '' && !value.isResent) onStart?.();
    }
    for (const each of results) if (each.status === 'rejected') throw withProgress(each.reason, ids, orders.length);
  }
  return ids;
}

/** Adds to the error of a backfill how many runs it has created, since these run all the same. */
function withProgress(error: unknown, ids: readonly string[], wanted: number): unknown {
  const created = ids.filter(Boolean).length;
  if (created === 0 || !(error instanceof LtsError)) return error;
  const { reason, message, owner } = error;
  const progress = `The backfill has created ${counted(created, 'run')} of ${wanted}, oldest first`;
  return new LtsError(reason, `${message}. ${progress}`, { cause: error, ...(owner && { owner }) });
}

/** Validates a request. Throws INVALID_ARGUMENT. */
function check(request: BackfillScheduleRequest__Output, now: number): void {
  const { time_from: from, time_before: before, at_once: atOnce, instance_id: id } = request;
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', before);
  const until = before === 0 ? now : before;
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (request.period && (from !== 0 || before !== 0)) refuse('give either period, or time_from and time_before');
  if (from <= 0 && !request.period)
    refuse('time_from is missing; give the first fire time in milliseconds since 1970, or period');
  if (until > now) refuse('time_before is in the future; a backfill runs only past times');
  if (until <= from)
    refuse(`the period ends at ${until}, before it begins at ${from}; give the later time in time_before`);
  if (atOnce < 0 || atOnce > maxRuns) refuse(`at_once is ${atOnce}; use 1 to ${maxRuns}, or 0 for 1`);
  if (id !== '' && !isId(id)) refuse('instance_id is no UUIDv7 in lower case; give one, or leave it out');
}

/** Returns the past scheduled times that a request names, by a range of time or by their data periods. */
async function requestedTimes(
  deps: BackfillDeps,
  row: ScheduleRow,
  times: PeriodTimes,
  { period, time_from: from, time_before: before }: BackfillScheduleRequest__Output,
  now: number,
): Promise<Occurrence[]> {
  if (!period) return timesOf(deps, row, times, from, before || now);
  const [first, last] = parsePeriods(times.rule, period);
  const [start = 0, end = 0] = [first, last + 1].map((unit) => firstTimeFor(times.rule as PeriodRule, unit));
  const near = await timesOf(deps, row, times, start - times.reachMs, Math.min(end + times.reachMs + dayMs, now));
  return near.filter(({ nominal }) => nominal >= start && nominal < end);
}

/** Returns the scheduled times of the period, including those before the schedule's start. */
async function timesOf(
  { clock }: BackfillDeps,
  row: ScheduleRow,
  times: PeriodTimes,
  from: number,
  until: number,
): Promise<Occurrence[]> {
  const { plan } = times;
  if (plan.times.kind === 'repeat' && plan.times.fixedDelay)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `schedule ${row.taskId} counts from the end of each run, so past times are not known; trigger it instead`,
    );
  const found: Occurrence[] = [];
  const giveWay = timeSlices(clock);
  for (let start = from; start < until; start += searchStepMs) {
    await giveWay();
    for (const each of times.between(start, Math.min(start + searchStepMs, until)))
      if (found.push(each) > 100 * maxRuns)
        throw new LtsError('INVALID_ARGUMENT', `the range has more than ${100 * maxRuns} times; choose a shorter one`);
  }
  return found.toSorted((a, b) => a.at - b.at);
}
