import { monthLength, toCivilDate } from '../schedule/civil-date.ts';
import { type CronFields, nextTimeOfDay } from '../schedule/cron-fields.ts';
import { maxShiftDays, nextListedDay } from '../schedule/next-local.ts';
import type { OpenTimes } from './open-times.ts';

/** The days that `shift` and `open_day` choose. Days are local, and counted from 1970-01-01. */
export class MovedDays {
  readonly #fields: CronFields;
  readonly #open: OpenTimes;
  readonly #step: number;

  constructor(fields: CronFields, open: OpenTimes) {
    this.#fields = fields;
    this.#open = open;
    this.#step = fields.shift === 'NEXT' ? 1 : -1;
  }

  /** Returns the open day to which a listed day is shifted, or undefined if none is near enough. */
  shifted(day: number): number | undefined {
    if (this.#isPastEnd(day)) return undefined;
    for (let steps = 0; steps <= maxShiftDays; steps++)
      if (this.#isOpen(day + steps * this.#step)) return day + steps * this.#step;
    return undefined;
  }

  /** Returns the listed days that are shifted to an open day, in order. The day itself may be one. */
  shiftedTo(day: number): number[] {
    let farthest = day;
    while (Math.abs(farthest - day) < maxShiftDays && !this.#isOpen(farthest - this.#step)) farthest -= this.#step;
    if (farthest > day && this.#isPastEnd(day + 1)) farthest = day;
    const days: number[] = [];
    let listed = nextListedDay(this.#fields, Math.min(day, farthest));
    for (; listed !== undefined && listed <= Math.max(day, farthest); listed = nextListedDay(this.#fields, listed + 1))
      days.push(listed);
    return days;
  }

  /** Returns the n-th open day in the month of a day, if it has so many. A negative n counts from the end. */
  nthOpen(day: number, n: number): number | undefined {
    const [first, last] = monthAround(day);
    let left = Math.abs(n);
    for (let each = n > 0 ? first : last; each >= first && each <= last; each += Math.sign(n))
      if (this.#isOpen(each) && --left === 0) return each;
    return undefined;
  }

  /** Whether PREVIOUS would take a day from a closure of more than a year, with which a calendar stops its schedules. */
  #isPastEnd(day: number): boolean {
    if (this.#step > 0) return false;
    let first = day;
    while (day - first < maxShiftDays && !this.#isOpen(first)) first--;
    for (let each = day; each <= first + 366; each++) if (this.#isOpen(each)) return false;
    return true;
  }

  /** A day is open for a schedule only if one of the schedule's times of the day is. */
  #isOpen(day: number): boolean {
    return this.#open.rangesOf(day).some(([from, until]) => {
      const second = nextTimeOfDay(this.#fields, Math.ceil(from / 1_000));
      return second !== -1 && second * 1_000 < until;
    });
  }
}

/** Returns the first and the last day of the month of a day. */
export function monthAround(day: number): [first: number, last: number] {
  const { year, month, day: date } = toCivilDate(day);
  return [day - date + 1, day - date + monthLength(year, month)];
}
