import { dayMs } from '../schedule/civil-date.ts';

/** A part of a local day in milliseconds from midnight, without its end. Lists are sorted, and no two ranges touch. */
export type DayRange = readonly [from: number, until: number];

export const wholeDay: readonly DayRange[] = [[0, dayMs]];

export function union(a: readonly DayRange[], b: readonly DayRange[]): DayRange[] {
  const merged: [number, number][] = [];
  for (const [from, until] of [...a, ...b].toSorted((x, y) => x[0] - y[0])) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], until);
    else merged.push([from, until]);
  }
  return merged;
}

export function intersection(a: readonly DayRange[], b: readonly DayRange[]): readonly DayRange[] {
  if (a === wholeDay || b === wholeDay) return a === wholeDay ? b : a;
  const common: DayRange[] = [];
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const x = a[i] as DayRange;
    const y = b[j] as DayRange;
    // Ranges are shared where possible, because calendars remember those of many days.
    if (x[0] >= y[0] && x[1] <= y[1]) common.push(x);
    else if (y[0] >= x[0] && y[1] <= x[1]) common.push(y);
    else if (x[0] < y[1] && y[0] < x[1]) common.push([Math.max(x[0], y[0]), Math.min(x[1], y[1])]);
    if (x[1] < y[1]) i++;
    else j++;
  }
  return common;
}

/** Returns the first range that ends after a time of the day. */
export function rangeAfter(ranges: readonly DayRange[], time: number): DayRange | undefined {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ranges[middle] as DayRange)[1] > time) high = middle;
    else low = middle + 1;
  }
  return ranges[low];
}

/** Formats a range as a rule has it, such as 09:00-24:00. */
export function formatRange(range: DayRange): string {
  const format = (ms: number): string =>
    ms === dayMs ? '24:00' : new Date(ms).toISOString().slice(11, ms % 60_000 === 0 ? 16 : 19);
  return range.map(format).join('-');
}
