import { dayMs } from '../schedule/civil-date.ts';
import { CronTimetable } from '../schedule/cron-timetable.ts';
import type { CalendarPlan } from '../schedule/calendar-plan.ts';
import type { Timetable } from '../schedule/timetable.ts';
import { type Zone, zoneOf } from '../schedule/zone.ts';
import { rangeAfter } from './day-ranges.ts';
import type { OpenTimes } from './open-times.ts';
import { MovedDays } from './moved-days.ts';
import { CronList, earliest } from '../schedule/lists/cron-list.ts';

/** Bounds of a search without an end: five years, and the jumps over closed times. */
const [maxSearchMs, maxJumps] = [1_827 * dayMs, 5_000];

/** Returns the first open local time from `local` on, or undefined if the search has ended. */
type NextOpen = (local: number) => number | undefined;

/**
 * The times at which a schedule with a calendar fires. They are among its candidates, the times that any calendar could
 * give it: those of its timetable, and with a shift its times of the day on all days nearby.
 */
export class OpenTimetable implements Timetable {
  readonly #candidates: Timetable;
  readonly #open: OpenTimes;
  readonly #zone: Zone;
  readonly #isChosen: (day: number) => boolean;

  /** @param candidates a timetable without bounds */
  constructor(candidates: Timetable, open: OpenTimes, { zone, openDay }: Omit<CalendarPlan, 'name'>) {
    this.#candidates = candidates;
    this.#open = open;
    this.#zone = zoneOf(zone);
    const fields = candidates instanceof CronTimetable ? candidates.fields : undefined;
    const days = fields && new MovedDays(fields, open);
    if (days && fields.shift !== undefined) this.#isChosen = (day) => days.shiftedTo(day).length > 0;
    else this.#isChosen = (day) => openDay === undefined || days?.nthOpen(day, openDay) === day;
  }

  /** Returns the first time from `from` on, or undefined if there is none before `until` or within five years. */
  next(from: number, until?: number): number | undefined {
    const end = until ?? Math.max(from, this.#candidates.next(from) ?? from) + maxSearchMs;
    const { offset, before, after } = this.#zone.at(end);
    const lastLocal = end + Math.max(offset, before, after);
    const nextOf = (candidates: Timetable): number | undefined => {
      let jumpsLeft = until === undefined ? maxJumps : Infinity;
      const nextOpen: NextOpen = (local) => (jumpsLeft-- > 0 ? this.#nextOpen(local, lastLocal) : undefined);
      // A time of cron that a clock change moves to another day still belongs to its own.
      return candidates instanceof CronTimetable
        ? candidates.filtered(nextOpen).next(from)
        : this.#nextInstant(from, end, nextOpen);
    };
    const time =
      this.#candidates instanceof CronList ? earliest(this.#candidates.members.map(nextOf)) : nextOf(this.#candidates);
    return time !== undefined && time < end ? time : undefined;
  }

  #nextInstant(from: number, end: number, nextOpen: NextOpen): number | undefined {
    for (let time = this.#candidates.next(from); time !== undefined && time < end;) {
      const period = this.#zone.at(time);
      const opensAt = (nextOpen(time + period.offset) ?? Infinity) - period.offset;
      if (opensAt === time) return time;
      // Local times come again where the clocks go back.
      const resumeAt = Math.min(opensAt, period.end);
      time = resumeAt < end ? this.#candidates.next(resumeAt) : undefined;
    }
    return undefined;
  }

  #nextOpen(local: number, lastLocal: number): number | undefined {
    for (let day = Math.floor(local / dayMs); day * dayMs <= lastLocal; day++) {
      const midnight = day * dayMs;
      const range = rangeAfter(this.#open.rangesOf(day), local - midnight);
      if (range !== undefined && this.#isChosen(day)) return Math.max(local, midnight + range[0]);
    }
    return undefined;
  }
}
