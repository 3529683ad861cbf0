import { messageOf } from '../errors/lts-error.ts';
import { cron } from '../schedule/cron.ts';
import { dailyWindow } from '../schedule/daily-window.ts';
import type { Timetable } from '../schedule/timetable.ts';
import { parseTimeOfDay } from '../schedule/window-text.ts';
import { parseDuration } from '../time/duration.ts';
import { hasNoTimes } from '../schedule/never.ts';

/** A daily time window, such as 22:00 to 06:00. */
export interface DailyStreamWindow {
  /** Start in local time: HH:MM or HH:MM:SS. */
  from: string;
  /** End, exclusive. 24:00 is the end of the day, and a time before `from` is on the next day. */
  to: string;
  /** Days on which the window begins, from 1 (Monday) to 7 (Sunday). Default: all. */
  weekdays?: readonly number[];
}

/** A window that opens by a cron expression, such as on the last Friday of the month. */
export interface CronStreamWindow {
  cron: string;
  /** Duration of the window, such as "8h". */
  lasts: string;
}

export type StreamWindow = DailyStreamWindow | CronStreamWindow;

/** Returns the milliseconds from `now` until a window is open: 0 while one is, Infinity if none will open again. */
export type OpensIn = (now: number) => number;

/** A parsed window, which is open for `lastsMs` from each of its times. */
interface ParsedWindow {
  times: Timetable;
  lastsMs: number;
}

/** Step of a daily window. Zone offsets are whole seconds, so such a window is a series of consecutive seconds. */
const secondMs = 1_000;

/** Parses the windows. Without any, the stream is always open. */
export function readWindows(windows: unknown, zone: string, problems: string[]): OpensIn {
  if (windows === undefined) return () => 0;
  if (!Array.isArray(windows) || windows.length === 0) {
    problems.push("windows: is not a list such as [{ from: '22:00', to: '06:00' }]");
    return () => 0;
  }
  const openings: ParsedWindow[] = [];
  for (const [index, window] of windows.entries()) {
    try {
      openings.push(readWindow((window ?? {}) as Partial<DailyStreamWindow & CronStreamWindow>, zone));
    } catch (error) {
      problems.push(`windows[${index}]: ${messageOf(error)}`);
    }
  }
  return (now) =>
    Math.min(
      ...openings.map(({ times, lastsMs }) =>
        Math.max((times.next(now - lastsMs + 1) ?? Number.POSITIVE_INFINITY) - now, 0),
      ),
    );
}

/** Parses one window. Throws if it is invalid. */
export function readWindow(window: Partial<DailyStreamWindow & CronStreamWindow>, zone: string): ParsedWindow {
  const { from, to, weekdays = [], cron: expression, lasts } = window;
  if (typeof expression === 'string') {
    const lastsMs = parseDuration(String(lasts)) ?? 0;
    if (lastsMs < secondMs) throw new Error(`lasts is ${String(lasts)}; give how long it is open, such as "8h"`);
    const times = cron({ expression, dialect: 'AUTO', zone, gap: 'DEFAULT', overlap: 'DEFAULT', spread: '' });
    if (hasNoTimes(expression) || times.next(0) === undefined) throw new Error(`"${expression}" never comes`);
    return { times, lastsMs };
  }
  const [start, end] = [parseTimeOfDay(String(from)), parseTimeOfDay(String(to))];
  if (start === undefined || end === undefined || start === end || !Array.isArray(weekdays))
    throw new Error("give a part of the day such as { from: '22:00', to: '06:00' }, or { cron, lasts }");
  // The last second begins before the end. An end at midnight belongs to the day before.
  const last = end === 0 ? 24 * 3_600 * secondMs - 1 : end - 1;
  return { times: dailyWindow({ from: start, to: last, every: secondMs, weekdays, zone }), lastsMs: secondMs };
}
