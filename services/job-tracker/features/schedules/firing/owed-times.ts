import type { Timetable } from '../../../../../shared/schedule/timetable.ts';

/** Maximum missed times that get a row each. */
export const maxMissedRows = 1_000;
/** Maximum number of older times that are counted. */
export const maxCountedTimes = 10_000;

/** Due scheduled times, oldest first. Milliseconds. */
export interface OwedTimes {
  /** Older missed times, summarised in one row. */
  older: { count: number; from: number; to: number } | undefined;
  /** All due times if the oldest is later than the threshold, otherwise none. */
  missed: number[];
  /** Due times, at most `maxTimesPerFire`, if the oldest is not later than the threshold. */
  onTime: number[];
  /** The scheduled time after these, which may also be due. Undefined if there is none. */
  next: number | undefined;
}

/**
 * Returns the times from the stored one up to now in a limited number of steps. If a schedule that fires every second
 * was late by a week, the newest missed times are searched backwards from now.
 *
 * @param from the stored next time. It is owed whatever the timetable says, and alone decides whether times were missed
 * @param threshold delay from which times count as missed
 * @param maxTimesPerFire maximum number of punctual times that one fire answers
 */
export function owedTimes(
  timetable: Timetable,
  from: number,
  now: number,
  threshold: number,
  atOnce: number,
): OwedTimes {
  if (from >= now - threshold) {
    const onTime = take(timetable, from, now + 1, atOnce);
    return { older: undefined, missed: [], onTime, next: after(timetable, onTime, from) };
  }
  const { older, missed } = missedTimes(timetable, from, now + 1);
  return { older, missed, onTime: [], next: after(timetable, missed, from) };
}

/** Returns all times from `from` until before `end`: the newest one by one, the older ones summarised. */
function missedTimes(timetable: Timetable, from: number, end: number): Pick<OwedTimes, 'older' | 'missed'> {
  const times = take(timetable, from, end, 2 * maxMissedRows);
  if (times.length <= maxMissedRows) return { older: undefined, missed: times };
  const following = after(timetable, times, from);
  const left = following !== undefined && following < end ? following : undefined;
  const newest = left === undefined ? [] : newestBefore(timetable, left, end);
  const between = left === undefined ? 0 : count(timetable, left, newest[0] ?? left, maxCountedTimes);
  times.push(...newest);
  const older = times.splice(0, times.length - maxMissedRows);
  return {
    older: { count: Math.min(maxCountedTimes, older.length + between), from, to: older.at(-1) ?? from },
    missed: times,
  };
}

/** Returns the time after the last of these, or `from` without any. */
function after(timetable: Timetable, times: readonly number[], from: number): number | undefined {
  const last = times.at(-1);
  return last === undefined ? from : timetable.next(last + 1);
}

/** Returns times from `from` (inclusive if `owed`) to `end` (exclusive), up to a maximum. */
function take(timetable: Timetable, from: number, end: number, max: number, owed = true): number[] {
  const times: number[] = [];
  for (
    let at = owed ? from : timetable.next(from);
    at !== undefined && at < end && times.length < max;
    at = timetable.next(at + 1)
  )
    times.push(at);
  return times;
}

/** Counts the times, up to `most`. */
function count(timetable: Timetable, from: number, end: number, max: number): number {
  let counted = 0;
  for (let at = timetable.next(from); at !== undefined && at < end && counted < max; at = timetable.next(at + 1))
    counted++;
  return counted;
}

/**
 * Returns the newest times before `end`, and more than `maxMissedRows` if there are enough. The one before those is the
 * last that is summarised.
 */
function newestBefore(timetable: Timetable, from: number, end: number): number[] {
  const enough = (start: number): number => count(timetable, start, end, 4 * maxMissedRows);
  let few = end;
  let many = end;
  for (let span = 1_000; many > from; span *= 2) {
    few = many;
    many = Math.max(from, end - span);
    if (enough(many) > maxMissedRows) break;
  }
  // Times may lie close together after a long gap. Then the last step went too far.
  while (few - many > 1 && enough(many) >= 4 * maxMissedRows) {
    const middle = Math.floor((few + many) / 2);
    if (enough(middle) > maxMissedRows) many = middle;
    else few = middle;
  }
  return take(timetable, many, end, Number.POSITIVE_INFINITY, false);
}
