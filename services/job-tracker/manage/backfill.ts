import type { StartCheck } from '../../../shared/access/job-rights.js';
import type { OpenTimetable } from '../../../shared/calendar/open-timetable.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import type { BackfillScheduleRequest__Output } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleRequest.js';
import type { BackfillScheduleResponse } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleResponse.js';
import { derivedId, isId, newId, timeOfId } from '../../../shared/ids.js';
import { refuseSeconds } from '../../../shared/job/field-checks.js';
import { timesWithoutBounds } from '../../../shared/schedule/schedule-plan.js';
import { spreadOf } from '../../../shared/schedule/spread.js';
import type { Clock } from '../../../shared/time/clock.js';
import { timeSlices } from '../../../shared/time/time-slices.js';
import type { InstanceState } from '../store/instance-state.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { Calendars } from '../schedule/calendars.js';
import type { PlanCache } from '../schedule/plan-cache.js';
import type { Searches } from '../status/searches.js';
import type { WithStatus } from '../store/status-store.js';
import type { ScheduleControl } from './schedule-control.js';

export interface BackfillDeps {
  schedules: Pick<ScheduleControl, 'trigger'>;
  scheduler: { plans: PlanCache };
  calendars: Calendars;
  store: WithStatus<'listInstances' | 'findSchedule'>;
  searches: Searches;
  clock: Clock;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
}

/** Maximum number of runs that one call creates. It equals the limit on a schedule's live runs. */
const maxRuns = 1_000;
const pageRows = 1_000;
/** Number of runs that are created at once. */
const runsPerChunk = 50;
/** Part of the period that is searched without a pause: 30 days. */
const searchStepMs = 30 * 86_400_000;
/** States of runs whose scheduled time a backfill runs again. */
const repeatableStates: readonly InstanceState[] = ['FAILED', 'LOST', 'CANCELLED', 'REPLACED', 'MISSED', 'DISCARDED'];

/**
 * Creates runs for the scheduled times of a period. Their ids are derived from the call's id and their time, so a
 * repeated call creates no duplicates.
 */
export async function backfill(
  deps: BackfillDeps,
  request: BackfillScheduleRequest__Output,
): Promise<BackfillScheduleResponse> {
  const { clock, store, schedules, checkStart } = deps;
  const { node_group: nodeGroup, task_id: taskId, at_once: atOnce, again } = request;
  const now = clock.now();
  const { from, until } = periodOf(request, now);
  const row = await store.status.findSchedule(nodeGroup, taskId);
  if (row === undefined)
    throw new LtsError('NOT_FOUND', `group ${nodeGroup} has no live schedule ${taskId}; check the task and the group`);
  await deps.calendars.refreshFor([row]);
  const times = await timesOf(deps, row, from, until);
  const answered = again ? new Set<number>() : await answeredTimes(deps, row, from);
  const open = times.filter((time) => !answered.has(time));
  if (open.length > maxRuns)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the period has more than ${maxRuns} times that have not run; choose a shorter one, and the next one after it`,
    );
  const response = { scheduled_times: open, instance_ids: [] as string[], skipped: times.length - open.length };
  if (request.dry_run) return response;
  const callId = request.instance_id || newId();
  for (let at = 0; at < open.length; at += runsPerChunk) {
    const made = open.slice(at, at + runsPerChunk).map((scheduledTime) =>
      schedules.trigger({
        nodeGroup,
        taskId,
        scheduledTime,
        extParams: {},
        payload: undefined,
        atOnce: atOnce || 1,
        checkStart,
        instanceId: derivedId(`backfill ${callId} ${scheduledTime}`, timeOfId(callId)),
      }),
    );
    response.instance_ids.push(...(await Promise.all(made)).map(({ instanceId }) => instanceId));
  }
  return response;
}

/** Returns the period of a request. Throws INVALID_ARGUMENT. */
function periodOf(request: BackfillScheduleRequest__Output, now: number): { from: number; until: number } {
  const { time_from: from, time_before: before, at_once: atOnce, instance_id: id } = request;
  refuseSeconds('time_from', from);
  refuseSeconds('time_before', before);
  const until = before === 0 ? now : before;
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (from <= 0) refuse('time_from is missing; give the start of the period in milliseconds since 1970');
  if (until > now) refuse('time_before is in the future; the schedule itself runs the times to come');
  if (until <= from)
    refuse(`the period ends at ${until}, before it begins at ${from}; give the later time in time_before`);
  if (atOnce < 0 || atOnce > maxRuns) refuse(`at_once is ${atOnce}; use 1 to ${maxRuns}, or 0 for 1`);
  if (id !== '' && !isId(id)) refuse('instance_id is no UUIDv7 in lower case; give one, or leave it out');
  return { from, until };
}

/** Returns the scheduled times of the period, including those before the schedule's start. */
async function timesOf(
  { scheduler, calendars, clock }: BackfillDeps,
  row: ScheduleRow,
  from: number,
  until: number,
): Promise<number[]> {
  const { plan } = scheduler.plans.of(row);
  if (plan.times.kind === 'repeat' && plan.times.fixedDelay)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `schedule ${row.taskId} counts from the end of each run, so past times are not known; trigger it instead`,
    );
  const timetable: Pick<OpenTimetable, 'next'> =
    calendars.openTimetable(row, plan) ?? timesWithoutBounds(plan.times, spreadOf(row.nodeGroup, row.taskId));
  const times: number[] = [];
  const giveWay = timeSlices(clock);
  for (let start = from; start < until; start += searchStepMs) {
    await giveWay();
    const end = Math.min(start + searchStepMs, until);
    for (let at = timetable.next(start, end); at !== undefined && at < end; at = timetable.next(at + 1, end))
      if (times.push(at) > 100 * maxRuns)
        throw new LtsError('INVALID_ARGUMENT', `the period has more than ${100 * maxRuns} times; choose a shorter one`);
  }
  return times;
}

/** Returns the times since `from` that have run, or have a live run. */
async function answeredTimes(
  { store, searches }: BackfillDeps,
  { nodeGroup, taskId }: ScheduleRow,
  from: number,
): Promise<Set<number>> {
  const answered = new Set<number>();
  let before: number | undefined;
  do {
    const place = before;
    const page = await searches.run(() =>
      store.status.listInstances({ nodeGroup, taskId, states: [], before: place, limit: pageRows }),
    );
    for (const { scheduledAt, state } of page.rows) if (!repeatableStates.includes(state)) answered.add(scheduledAt);
    // A run is created after its scheduled time.
    const last = page.rows.at(-1);
    before = last !== undefined && last.createdAt < from ? undefined : page.nextBefore;
  } while (before !== undefined);
  return answered;
}
