import { LtsError } from '../errors/lts-error.ts';
import { dayMs, lastYear, toDayNumber, weekdayOf } from './civil-date.ts';
import type { Timetable } from './timetable.ts';
import { type Zone, zoneOf } from './zone.ts';

/** A schedule that fires at an interval within a part of the day. */
export interface DailyWindowSpec {
  /** Milliseconds from local midnight, 0 to 86,399,999, inclusive. If from > to, the window continues past midnight. */
  from: number;
  to: number;
  /** The interval in milliseconds, 1,000 or more. An interval longer than the window means once per window. */
  every: number;
  /** ISO weekdays on which a window begins: 1 is Monday, 7 is Sunday. Empty means all. */
  weekdays: readonly number[];
  /** A name of the IANA list. '' means UTC. */
  zone: string;
}

/** A part of a window in which local time runs like real time. Both ends belong to it. */
interface Segment {
  start: number;
  end: number;
}

const lastDay = toDayNumber(lastYear, 12, 31);

/**
 * The window of a day contains all instants whose local time lies in it. It fires at the first instant and then in
 * whole steps of real time. So a window is shorter where clocks jump forward, longer where they jump back, and missing
 * on a day that a zone skips.
 */
class DailyWindow implements Timetable {
  readonly #spec: DailyWindowSpec;
  readonly #zone: Zone;
  /** Days on which the window begins, by weekday. 0 is Sunday. */
  readonly #begins: readonly boolean[];

  constructor(spec: DailyWindowSpec, zone: Zone) {
    this.#spec = spec;
    this.#zone = zone;
    this.#begins = Array.from(
      { length: 7 },
      (_, weekday) => spec.weekdays.length === 0 || spec.weekdays.includes(weekday === 0 ? 7 : weekday),
    );
  }

  next(from: number): number | undefined {
    const instant = Math.max(from, 0);
    const today = Math.floor((instant + this.#zone.at(instant).offset) / dayMs);
    // If a clock is set back over midnight, the day before continues, and a window may have begun on the day before
    // that.
    for (let day = today - 2; day <= lastDay; day += 1) {
      const fire = this.#nextOfDay(day, instant);
      if (fire === undefined) continue;
      const other = this.#nextOfDay(day + 1, instant);
      return other === undefined ? fire : Math.min(fire, other);
    }
    return undefined;
  }

  #nextOfDay(day: number, from: number): number | undefined {
    if (this.#begins[weekdayOf(day)] !== true) return undefined;
    const { from: begin, to, every } = this.#spec;
    const segments = this.#segments(day * dayMs + begin, (to < begin ? day + 1 : day) * dayMs + to);
    const first = segments[0]?.start ?? 0;
    for (const { start, end } of segments) {
      const fire = first + Math.ceil((Math.max(from, start) - first) / every) * every;
      if (fire <= end) return fire;
    }
    return undefined;
  }

  /** Returns the instants whose local time is from `low` to `high`, in order. */
  #segments(low: number, high: number): Segment[] {
    const segments: Segment[] = [];
    for (let period = this.#zone.at(low - dayMs); period.start <= high + dayMs; period = this.#zone.at(period.end)) {
      const start = Math.max(period.start, low - period.offset);
      const end = Math.min(period.end - 1, high - period.offset);
      if (start <= end) segments.push({ start, end });
      if (period.end === Infinity) break;
    }
    return segments;
  }
}

/** Returns the fires of a daily window, from 1970 to 2099. Throws INVALID_ARGUMENT. */
export function dailyWindow(spec: DailyWindowSpec): Timetable {
  for (const name of ['from', 'to'] as const) {
    if (!Number.isInteger(spec[name]) || spec[name] < 0 || spec[name] >= dayMs)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `${name} of a daily window is 0 to ${dayMs - 1} milliseconds from midnight, not ${spec[name]}`,
      );
  }
  if (!Number.isSafeInteger(spec.every) || spec.every < 1_000)
    throw new LtsError('INVALID_ARGUMENT', `every of a daily window is 1000 milliseconds or more, not ${spec.every}`);
  const invalidWeekday = spec.weekdays.find((weekday) => !Number.isInteger(weekday) || weekday < 1 || weekday > 7);
  if (invalidWeekday !== undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `a weekday of a daily window is 1 (Monday) to 7 (Sunday), not ${invalidWeekday}`,
    );
  return new DailyWindow(spec, zoneOf(spec.zone));
}
