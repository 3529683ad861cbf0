/**
 * The scheduled times of a schedule that have run, as stored. `ran` is a text that only ran-times.ts parses completely:
 * series of times that have run, `first-last,first-`. The last series still grows and ends with `lastAt`. Without a
 * text, the only series began with the schedule. What follows a slash says by which former times a series has run: an
 * interval, or `x` and the plan's times in hexadecimal digits. The functions of PostgreSQL write the same texts.
 */
export interface RanRecord {
  ran?: string | undefined;
  /** The last scheduled time that became a run. */
  lastAt: number | undefined;
}

/**
 * Marks the end of the text after the clock was set back. The next time is then the moment from which to search for
 * one.
 */
export const setBackMark = '?';

/**
 * Maximum length of the text. Earlier series are forgotten beyond it, which takes as many changes while the clock is
 * wrong.
 */
const maxTextLength = 4_000;

/**
 * Begins a new series, because the schedule was changed at this moment, and the clock may have been set since its last
 * run.
 */
export function newSeries(before: RanRecord & { createdAt: number }, at: number): RanRecord {
  return { ran: closed(before, `${at}-`), lastAt: notAfter(before.lastAt, at) };
}

/**
 * Begins a new series, because the schedule got another plan at this moment. Its times may lie between those that have
 * run by the old interval.
 */
export function replacedSeries(
  before: RanRecord & { createdAt: number; plan: string },
  replaced: { createdAt: number; plan: string },
): RanRecord {
  const record = newSeries(before, replaced.createdAt);
  const times = timesIn(before.plan);
  if (times === undefined || times === timesIn(replaced.plan)) return record;
  const by = /"interval":(\d+),"fixedDelay":false/.exec(times)?.[1] ?? `x${Buffer.from(times).toString('hex')}`;
  return { ...record, ran: record.ran?.replace(/(-\d+)(?=,)/g, `$1/${by}`) };
}

/** After a fixed delay a series is a single time, because such schedules have no times in between. */
export function oneTime(nextAt: number): string {
  return `${nextAt}:${nextAt}-`;
}

/** Continues the search for the next time from the moment to which the clock was set back. */
export function setBackTo(before: RanRecord & { createdAt: number }, now: number): RanRecord {
  const begins = `${now}:${now}-${setBackMark}`;
  return { ran: closed(before, begins) ?? begins, lastAt: notAfter(before.lastAt, now) };
}

/** Closes the last series. Returns undefined if nothing has run and the schedule was never changed. */
function closed({ ran, lastAt, createdAt }: RanRecord & { createdAt: number }, next: string): string | undefined {
  const known = ran?.replace(setBackMark, '');
  if (lastAt === undefined) return known === undefined ? known : `${known},${next}`;
  const series = known === undefined ? `${createdAt}-` : known.length > maxTextLength ? '0-' : known;
  return `${series}${lastAt},${next}`;
}

/** Returns the times of a plan as JSON, unless a run determines the next one. To a store, the plan is only a text. */
function timesIn(plan: string): string | undefined {
  const times = /"times":(\{[^}]*\})/.exec(plan)?.[1];
  return times?.includes('"fixedDelay":true') === true ? undefined : times;
}

function notAfter(lastAt: number | undefined, at: number): number | undefined {
  return lastAt !== undefined && lastAt > at ? undefined : lastAt;
}
