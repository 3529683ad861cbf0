import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { ForecastSchedulesRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ForecastSchedulesRequest.ts';
import type { ForecastSchedulesResponse } from '../../../../../shared/grpc/generated/lts/v1/ForecastSchedulesResponse.ts';
import { maxTime, refuseSeconds } from '../../../../../shared/job/field-checks.ts';
import type { SchedulePlan } from '../../../../../shared/schedule/schedule-plan.ts';
import { isSpread } from '../../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { timeSlices } from '../../../../../shared/time/time-slices.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { Calendars } from '../calendars/calendars.ts';
import type { PlanCache } from '../firing/plan-cache.ts';
import { RanTimes } from '../firing/ran-times.ts';
import { skippedTimeOf, type SkipSource } from '../firing/skipped-times.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { chosenGroups } from '../../../core/reads/chosen-groups.ts';
import { namespaceOf } from '../../../../../shared/namespace/names.ts';
import { pageSize } from '../../../../../shared/grpc/pages.ts';

const dayMs = 86_400_000;
const [maxDays, maxSteps, minStepMs] = [31, 1_500, 60_000] as const;
const pageRows = 1_000;
/** Maximum number of schedules that one call reads. */
const maxSchedulesRead = 100_000;
/** Maximum number of fires that one call computes, which takes about a second. */
const maxTimes = 500_000;
/** Maximum number of fires that are computed for one schedule. */
const maxTimesPerSchedule = 50_000;

interface ForecastDeps {
  store: WithStatus<'listSchedules'>;
  plans: PlanCache;
  calendars: Calendars;
  catalog: SkipSource;
  clock: Clock;
}

interface Steps {
  from: number;
  until: number;
  step: number;
}

/** The fire times of one schedule. */
interface Fires {
  row: ScheduleRow;
  fires: number[];
  firstAt: number;
}

/** Forecasts which schedules will fire how often. */
export async function forecastSchedules(
  { store, plans, calendars, catalog, clock }: ForecastDeps,
  request: ForecastSchedulesRequest__Output,
): Promise<ForecastSchedulesResponse> {
  const steps = stepsOf(request, clock.now());
  const limit = pageSize(request.page_size, 100, 1_000);
  const nodeGroup = chosenGroups(request.node_group, request.node_groups);
  const count = Math.ceil((steps.until - steps.from) / steps.step);
  const fires = Array.from({ length: count }, () => 0);
  const forecaster = new Forecaster(plans, calendars, steps, count);
  let found: Fires[] = [];
  let total = 0;
  const giveWay = timeSlices(clock);
  let [read, after] = [0, undefined as ScheduleRow | undefined];
  for (let isLast = false; !isLast && read < maxSchedulesRead && forecaster.left > 0;) {
    const rows = await store.status.listSchedules({ nodeGroup, state: 'ACTIVE', after, limit: pageRows });
    await calendars.refreshFor(rows);
    for (const row of rows) {
      await giveWay();
      const of = forecaster.of(row, skippedTimeOf(catalog, row.nodeGroup, row.taskId));
      if (of === undefined) continue;
      of.fires.forEach((each, i) => (fires[i] = (fires[i] ?? 0) + each));
      found.push(of);
      total++;
    }
    found = found.toSorted((a, b) => a.firstAt - b.firstAt).slice(0, limit);
    read += rows.length;
    after = rows.at(-1);
    isLast = rows.length < pageRows;
  }
  return {
    fires,
    schedules: found.map(({ row, firstAt, fires: of }) => ({
      node_group: row.nodeGroup,
      task_id: row.taskId,
      type: row.type,
      fires: of,
      first_at: firstAt,
    })),
    more: total - found.length,
    partial: read >= maxSchedulesRead || forecaster.left <= 0,
  };
}

/** Returns the time steps of a request. Throws INVALID_ARGUMENT. */
function stepsOf(
  { time_from: given, time_before: before, step: asked }: ForecastSchedulesRequest__Output,
  now: number,
): Steps {
  refuseSeconds('time_from', given);
  refuseSeconds('time_before', before);
  const from = given === 0 ? now : given;
  const until = before === 0 ? from + dayMs : before;
  const step = asked === 0 ? Math.max(minStepMs, Math.ceil((until - from) / 24)) : asked;
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (from < 0 || until <= from || until - from > maxDays * dayMs)
    refuse(`the time range from ${from} to ${until} is not between 1 ms and ${maxDays} days`);
  if (until > maxTime) refuse(`the time range ends at ${until}, after the year 9999; give milliseconds since 1970`);
  if (step < minStepMs || (until - from) / step > maxSteps)
    refuse(`step is ${asked}; use at least ${minStepMs} ms, and at most ${maxSteps} steps`);
  return { from, until, step };
}

/** Computes when schedules fire. Most of many schedules have the same times, which are computed once. */
class Forecaster {
  readonly #plans: PlanCache;
  readonly #calendars: Calendars;
  readonly #steps: Steps;
  readonly #count: number;
  readonly #known = new Map<string, Omit<Fires, 'row'> | undefined>();
  /** Number of times that may still be computed. */
  left = maxTimes;

  constructor(plans: PlanCache, calendars: Calendars, steps: Steps, count: number) {
    this.#calendars = calendars;
    this.#plans = plans;
    this.#steps = steps;
    this.#count = count;
  }

  /** Returns the fires of a schedule, or undefined if it has no known one in the time range. */
  of(row: ScheduleRow, skippedAt: number | undefined): Fires | undefined {
    const { plan, timetable: candidates } = this.#plans.of(row);
    const { nextAt } = row;
    const { from, until } = this.#steps;
    if (nextAt === undefined || nextAt >= until || (plan.times.kind === 'repeat' && plan.times.fixedDelay))
      return undefined;
    const timetable = plan.calendar || row.periods ? this.#calendars.shownTimetable(row, plan, until) : candidates;
    const skips = skippedAt === nextAt;
    if (!skips && plan.count < 0 && row.ran === undefined && row.periods === undefined && !isSpreadPlan(plan)) {
      const shared = this.#shared(plan, timetable, namespaceOf(row.nodeGroup));
      if (shared !== undefined && nextAt <= shared.firstAt) return { row, ...shared };
    }
    const ran = new RanTimes(row);
    const times = { next: (at: number) => ran.next(timetable, at) };
    const made = this.#compute(
      times,
      Math.max(skips ? nextAt + 1 : nextAt, from),
      plan.count < 0 ? Infinity : plan.count - row.fires,
    );
    return made && { row, ...made };
  }

  #shared(plan: SchedulePlan, timetable: Timetable, namespace: string): Omit<Fires, 'row'> | undefined {
    const key = JSON.stringify([plan.times, plan.calendar && [plan.calendar, namespace], plan.startAt, plan.endAt]);
    return this.#known.getOrInsertComputed(key, () => this.#compute(timetable, this.#steps.from, Infinity));
  }

  #compute(timetable: Timetable, first: number, max: number): Omit<Fires, 'row'> | undefined {
    const { from, until, step } = this.#steps;
    const fires = Array.from({ length: this.#count }, () => 0);
    const firstAt = timetable.next(first);
    if (firstAt === undefined || firstAt >= until) return undefined;
    let at: number | undefined = firstAt;
    for (
      let made = 0;
      at !== undefined && at < until && made < Math.min(max, maxTimesPerSchedule) && this.left > 0;
      made++, this.left--
    ) {
      const place = Math.floor((at - from) / step);
      fires[place] = (fires[place] ?? 0) + 1;
      at = timetable.next(at + 1);
    }
    return { fires, firstAt };
  }
}

/** Times of H and @every differ from schedule to schedule. */
function isSpreadPlan({ times }: SchedulePlan): boolean {
  return times.kind === 'cron' && isSpread(times.expression);
}
