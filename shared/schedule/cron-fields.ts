import type { LtsError } from '../errors/lts-error.ts';
import { monthLength, toDayNumber, weekdayOf } from './civil-date.ts';
import type { NumberSet } from './number-set.ts';

/** Makes the error for an expression from the faulty part and a remedy. */
export type Refuse = (part: string, remedy: string) => LtsError;

/** The meaning of an expression, whatever its dialect. */
export interface CronFields {
  seconds: NumberSet;
  minutes: NumberSet;
  hours: NumberSet;
  days: DayTable;
  /**
   * The days with W, for Quartz with several times a day. If set, this decides the days, and `days` lists only the
   * possible ones.
   */
  nearest: NearestWeekday | undefined;
  /** 1 to 12. */
  months: NumberSet;
  /** The matching years. Undefined means every year. */
  years: ReadonlySet<number> | undefined;
  /** Whether hour or minute is `*` or has a step. Then the expression means an interval, not a time of the day. */
  interval: boolean;
  /** Set if a calendar may move the days. Then all days to which one can be moved match. */
  shift?: Shift | undefined;
}

/** The direction in which a calendar moves the times of a closed day. */
export type Shift = 'NEXT' | 'PREVIOUS';

/** Days of a field with W: those without W, and those with W before they are moved. */
export interface NearestWeekday {
  plain: DayTable;
  named: DayTable;
}

/** The facts about a month that decide its days. */
export interface MonthShape {
  length: number;
  /** Weekday of its first day. 0 is Sunday. */
  firstWeekday: number;
}

/** The matching days for each of the 28 shapes of a month. Bit 0 is the first day. */
export type DayTable = readonly number[];

/** Returns the index of a month's shape in a DayTable. */
export function tableIndex({ length, firstWeekday }: MonthShape): number {
  return (length - 28) * 7 + firstWeekday;
}

/** Returns the matching days of a month as bits. */
export function daysOfMonth(table: DayTable, year: number, month: number): number {
  return (
    table[tableIndex({ length: monthLength(year, month), firstWeekday: weekdayOf(toDayNumber(year, month, 1)) })] ?? 0
  );
}

/** Returns the first day in these bits from `day` on, or 0 if there is none. */
export function dayFrom(days: number, day: number): number {
  const left = days & (-1 << (day - 1));
  return left === 0 ? 0 : 32 - Math.clz32(left & -left);
}

/** Builds the table of a rule that returns the matching days as bits. Bits after the end of the month are ignored. */
export function dayTable(rule: (month: MonthShape) => number): DayTable {
  return Array.from({ length: 28 }, (_, index) => {
    const length = 28 + Math.floor(index / 7);
    return rule({ length, firstWeekday: index % 7 }) & (2 ** length - 1);
  });
}

/** Converts days to bits. Days below 1 are ignored. */
export function daysAsBits(days: Iterable<number>): number {
  let bits = 0;
  for (const day of days) if (day > 0) bits |= 1 << (day - 1);
  return bits;
}

/** Returns the days of a month that are one of these weekdays (0 is Sunday), as bits. */
export function weekdaysAsBits(weekdays: Iterable<number>, { firstWeekday }: MonthShape): number {
  let week = 0;
  for (const weekday of weekdays) week |= 1 << ((weekday - firstWeekday + 7) % 7);
  return week | (week << 7) | (week << 14) | (week << 21) | (week << 28);
}

/** Returns the next matching time in seconds of the day, or -1 if none is left. */
export function nextTimeOfDay({ hours, minutes, seconds }: CronFields, from: number): number {
  const fromHour = Math.floor(from / 3_600);
  const fromMinute = Math.floor(from / 60) % 60;
  let hour = hours.next(fromHour);
  if (hour === fromHour) {
    let minute = minutes.next(fromMinute);
    if (minute === fromMinute) {
      const second = seconds.next(from % 60);
      if (second !== -1) return (hour * 60 + minute) * 60 + second;
      minute = minutes.next(fromMinute + 1);
    }
    if (minute !== -1) return (hour * 60 + minute) * 60 + seconds.next(0);
    hour = hours.next(fromHour + 1);
  }
  return hour === -1 ? -1 : (hour * 60 + minutes.next(0)) * 60 + seconds.next(0);
}
