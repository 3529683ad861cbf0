import { OpenTimes, resolveCalendar } from '../../../../../shared/calendar/open-times.ts';
import { demandsPeriods } from '../../../store/placement-rule.ts';
import { OpenTimetable } from '../../../../../shared/calendar/open-timetable.ts';
import { LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Calendar } from '../../../../../shared/grpc/generated/lts/v1/Calendar.ts';
import { LogThrottle } from '../../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import {
  bounded,
  planFromText,
  type SchedulePlan,
  timesWithoutBounds,
  timetableOf,
} from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { timeSlices } from '../../../../../shared/time/time-slices.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { namespaceOf } from '../../../../../shared/namespace/names.ts';
import { Ledger, timingOf } from '../periods/ledger.ts';
import { hasUnknownRuns, parseLedger } from '../periods/stored-ledger.ts';
import { PeriodTimes } from '../periods/period-times.ts';

/** The tracker's copy of the calendars. */
export interface CalendarSource {
  refresh(): Promise<void>;
  entries(kind: 'calendar'): ReadonlyMap<string, { value: Calendar }>;
}

type Named = Pick<ScheduleRow, 'nodeGroup' | 'taskId'>;

/** Age of the copy from which a fire reads it again, and from which it waits for that. Monotonic milliseconds. */
const [refreshAfterMs, maxAgeMs] = [1_000, 2_000];
/** Maximum wait of a fire for the read. Waiting fires take room from schedules without a calendar. */
const maxWaitMs = 1_000;
/** Time for which a fire looks ahead. A closed schedule wakes at most this often. */
const lookAheadMs = 60_000;

/** Whether a schedule has a calendar. This is quicker than parsing its plan. */
export function hasCalendar({ plan }: Pick<ScheduleRow, 'plan'>): boolean {
  return plan.includes('"calendar":');
}

/** Whether a schedule may have a data period, or has times that a calendar moves. This needs neither job nor parsing. */
export function mayHavePeriods(row: Pick<ScheduleRow, 'plan' | 'policy'>): boolean {
  return demandsPeriods(row.policy.placement) || /"(?:shift|openDay)":/.test(row.plan);
}

/** Returns the timetable for a fire at `now`. With a calendar: the open times of the next minute, then the candidates. */
export function firingTimes(
  open: Pick<OpenTimetable, 'next'>,
  plan: SchedulePlan,
  candidates: Timetable,
  now: number,
): Timetable {
  const until = now + lookAheadMs;
  const next = (from: number): number | undefined =>
    (from < until ? open.next(from, until) : undefined) ?? candidates.next(Math.max(from, until));
  return withinPlan(plan.calendar ? { next } : open, plan);
}

/**
 * Applies calendars to schedules. The stored next time of a schedule is only a candidate (open-timetable.ts), and the
 * calendar is asked when that time comes. So changing a calendar touches no schedule, and a takeover needs no state.
 * While its calendar cannot be read or is missing, a schedule does not fire, and its misfire policy applies later.
 */
export class Calendars {
  readonly #source: CalendarSource;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #throttle: LogThrottle;
  #readAt = Number.NEGATIVE_INFINITY;
  /** The read that is under way. It resolves with its error, and after `maxWaitMs` at the latest. */
  #reading: Promise<LtsError | undefined> | undefined;

  constructor({ catalog, clock, log }: { catalog: CalendarSource; clock: Clock; log: Logger }) {
    this.#source = catalog;
    this.#clock = clock;
    this.#log = log;
    this.#throttle = new LogThrottle(clock);
  }

  /** Returns the calendar that a name means for a group, as memory has it. Throws NOT_FOUND. */
  named(name: string, nodeGroup: string): OpenTimes {
    const entries = this.#source.entries('calendar');
    return resolveCalendar(name, (each) => entries.get(each)?.value, namespaceOf(nodeGroup));
  }

  /** Returns a calendar as `named` does, or one without rules if it is gone. */
  orAlwaysOpen(name: string, nodeGroup: string): OpenTimes {
    try {
      return this.named(name, nodeGroup);
    } catch {
      return new OpenTimes({}, []);
    }
  }

  /** Returns a calendar as the store has it. Throws NOT_FOUND, and the errors of the store. */
  async read(name: string, nodeGroup: string): Promise<OpenTimes> {
    await this.#source.refresh();
    return this.named(name, nodeGroup);
  }

  /** Returns undefined if a fire may use the calendars now. Otherwise it must wait, and fail if it gets an error. */
  pendingRead(): Promise<LtsError | undefined> | undefined {
    const ageMs = this.#clock.monotonic() - this.#readAt;
    if (ageMs >= refreshAfterMs) this.#reading ??= this.#readForFires();
    return ageMs < maxAgeMs ? undefined : this.#reading;
  }

  #readForFires(): Promise<LtsError | undefined> {
    return new Promise((resolve) => {
      const late = new LtsError('STORE_FAILED', 'the calendars are still being read');
      const timer = this.#clock.after(maxWaitMs, () => resolve(late), { unref: true });
      const end = (error?: LtsError): void => {
        timer.cancel();
        this.#reading = undefined;
        if (error === undefined) this.#readAt = this.#clock.monotonic();
        else this.#logFailure(error);
        resolve(error);
      };
      this.#source.refresh().then(
        () => end(),
        (error: unknown) => end(toLtsError(error)),
      );
    });
  }

  /** Returns the `firingTimes` of a schedule, or the error of its calendar. */
  firingTimetable(row: Named, plan: SchedulePlan, candidates: Timetable, now: number): Timetable | LtsError {
    try {
      return firingTimes(this.openTimetable(row, plan) ?? candidates, plan, candidates, now);
    } catch (error) {
      this.#logFailure(toLtsError(error));
      return toLtsError(error);
    }
  }

  /** Returns the times of a schedule without its bounds, or undefined if it has no calendar. Throws NOT_FOUND. */
  openTimetable({ nodeGroup, taskId }: Named, { times, calendar }: SchedulePlan): OpenTimetable | undefined {
    const candidates = (): Timetable => timesWithoutBounds(times, spreadOf(nodeGroup, taskId));
    return calendar && new OpenTimetable(candidates(), this.named(calendar.name, nodeGroup), calendar);
  }

  /**
   * Returns the times of a schedule as users see them. If its calendar is missing, these are the candidates.
   *
   * @param until the end of each search
   */
  shownTimetable(row: Named | ScheduleRow, plan: SchedulePlan, until?: number): Timetable {
    try {
      const open = ('plan' in row ? this.#ledgerOf(row, plan) : undefined) ?? this.openTimetable(row, plan);
      if (open !== undefined) return withinPlan({ next: (from) => open.next(from, until) }, plan);
    } catch (error) {
      if (!(error instanceof LtsError)) throw error;
    }
    return timetableOf(plan, spreadOf(row.nodeGroup, row.taskId));
  }

  /** Returns the stored ledger if it is that of the present definition. Throws NOT_FOUND. */
  #ledgerOf(row: ScheduleRow, plan: SchedulePlan): Ledger | undefined {
    const stored = parseLedger(row.periods);
    if (stored === undefined || hasUnknownRuns(row)) return undefined;
    const open = plan.calendar && this.named(plan.calendar.name, row.nodeGroup);
    const rule = demandsPeriods(row.policy.placement) ? stored.rule : undefined;
    const times = new PeriodTimes(plan, rule, spreadOf(row.nodeGroup, row.taskId), open);
    return timingOf(times) === stored.timing ? new Ledger(row, times, this.#clock.now()) : undefined;
  }

  /** Reads the calendars again if one of these schedules has one. */
  async refreshFor(rows: readonly ScheduleRow[]): Promise<void> {
    if (rows.some(hasCalendar)) await this.#source.refresh();
  }

  /** Returns a schedule with the time at which it really fires next, which is undefined if none is open. */
  shown<Row extends ScheduleRow>(row: Row): Row {
    if (row.nextAt === undefined || (!hasCalendar(row) && row.periods === undefined)) return row;
    return { ...row, nextAt: this.shownTimetable(row, planFromText(row.plan)).next(row.nextAt) };
  }

  /** Returns schedules as `shown` does, by the calendars in the store. */
  async allShown<Row extends ScheduleRow>(rows: readonly Row[]): Promise<Row[]> {
    await this.refreshFor(rows);
    const giveWay = timeSlices(this.#clock);
    const shown: Row[] = [];
    for (const row of rows) {
      await giveWay();
      shown.push(this.shown(row));
    }
    return shown;
  }

  #logFailure({ reason, message }: LtsError): void {
    if (this.#throttle.shouldLog(message))
      this.#log.warn('store.failed', { operation: 'read a calendar', reason, why: message });
  }
}

function withinPlan(timetable: Timetable, { startAt, endAt }: SchedulePlan): Timetable {
  return bounded(timetable, startAt || undefined, endAt || undefined);
}
