import { type SchedulePlan, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { type RanRecord, setBackMark } from '../../../store/ran-record.ts';

/** Successive scheduled times that have run. */
interface Series {
  /** First of the times before `first` that were skipped, because the tracker was late or the clock went ahead. */
  from: number | undefined;
  first: number;
  /** Last time that ran. Undefined if none has run yet. */
  last: number | undefined;
  /** The earlier timetable by which they ran: see ran-record.ts. */
  by?: string | undefined;
}

/** Maximum separate series. */
const maxSeries = 12;

/** A time that a fire has answered. */
export interface AnsweredTime {
  scheduledAt: number;
  ran: boolean;
}

/**
 * The scheduled times of a schedule that have run. Usually these are all times up to the last one. While a clock is
 * ahead, later times run before earlier ones. Once it is right again, the earlier ones must still run, and the later
 * ones must not run again.
 *
 * ran-record.ts defines the text. `from:` before a series is the first of the times that were skipped before it.
 */
export class RanTimes {
  readonly #createdAt: number;
  /** Seed that spreads the times of earlier plans. */
  readonly #spread: string;
  readonly #series: Series[];
  /** Whether the next time of the row is only the moment from which to search for a scheduled time. */
  readonly isSetBack: boolean;

  constructor({
    ran,
    createdAt,
    lastAt,
    nodeGroup,
    taskId,
  }: Pick<ScheduleRow, 'ran' | 'createdAt' | 'lastAt' | 'nodeGroup' | 'taskId'>) {
    this.#createdAt = createdAt;
    this.#spread = spreadOf(nodeGroup, taskId);
    const text = ran ?? `${createdAt}-`;
    this.isSetBack = text.endsWith(setBackMark);
    this.#series = Array.from(text.matchAll(/(?:(\d+):)?(\d+)-(\d*)(?:\/(\w+))?/g), ([, from, first, last, by]) => ({
      from: numberOf(from),
      first: Number(first),
      last: numberOf(last),
      by,
    }));
    const open = this.#series.at(-1);
    if (open !== undefined) open.last = lastAt;
  }

  /** Time of the first definition of the schedule, as far as the record goes back. */
  get since(): number {
    return Math.min(this.#createdAt, ...this.#series.map(({ first }) => first));
  }

  has(time: number): boolean {
    return this.#of(time) !== undefined;
  }

  /** Returns the first time at or after `from` that has not run. */
  next(timetable: Timetable, from: number): number | undefined {
    let time = timetable.next(from);
    for (let ran = this.#of(time); time !== undefined && ran?.last !== undefined; ran = this.#of(time))
      time = timetable.next((ran.by === undefined ? ran.last : time) + 1);
    return time;
  }

  /**
   * Returns the first owed time after the clock was set back to `now`. Times that were skipped only while it was ahead
   * are owed.
   */
  owedFrom(now: number): number {
    const passedOver = this.#series.flatMap(({ from, first }) =>
      from !== undefined && from <= now && first > now ? [from] : [],
    );
    return Math.min(now, ...passedOver);
  }

  /**
   * Returns the moment before which all times are answered, as far as is known at `now`. Such times may seem owed when
   * the clock was behind for a while and is right now.
   */
  answeredBefore(now: number): number {
    const begun = this.isSetBack ? this.#series.slice(0, -1) : this.#series;
    const bounds = begun.flatMap((each) => (endOf(each) ?? Number.POSITIVE_INFINITY) + 1);
    return Math.max(...[this.#createdAt, ...bounds].filter((time) => time <= now), 0);
  }

  /**
   * Returns the record after times were answered late. It distinguishes times that ran from those that did not.
   *
   * @param from the first answered time, or the moment from which the search started
   * @param next the next time of the schedule
   */
  after(from: number, answered: readonly AnsweredTime[], next: number, lastAt: number | undefined): RanRecord {
    const ended = this.#series.flatMap((each) => {
      const last = endOf(each);
      return last === undefined ? [] : [{ ...each, last }];
    });
    const series: Series[] = joined(ended);
    let open: Series | undefined;
    for (const { scheduledAt, ran } of answered.toSorted((a, b) => a.scheduledAt - b.scheduledAt)) {
      if (ran) open ??= { from: undefined, first: scheduledAt, last: undefined };
      if (ran && open !== undefined) open.last = scheduledAt;
      else if (open !== undefined) {
        series.push(open);
        open = undefined;
      }
    }
    const { first } = open ?? { first: next };
    const newest = Math.max(...answered.flatMap(({ scheduledAt, ran }) => (ran ? [scheduledAt] : [])), lastAt ?? -1);
    return {
      ran: [
        ...series.map(({ from: since, ...each }) => textOf(since, each)),
        textOf(Math.min(from, first), { first }),
      ].join(','),
      // A later value would claim that times have run which have not.
      lastAt: open?.last ?? (newest >= 0 && newest < first ? newest : undefined),
    };
  }

  #of(time: number | undefined): Series | undefined {
    if (time === undefined) return undefined;
    return this.#series.find(
      ({ first, last, by }) =>
        last !== undefined && first <= time && time <= last && (by === undefined || this.#isTimeBy(by, last, time)),
    );
  }

  #isTimeBy(by: string, last: number, time: number): boolean {
    if (!by.startsWith('x')) return (last - time) % Number(by) === 0;
    const times = JSON.parse(Buffer.from(by.slice(1), 'hex').toString()) as SchedulePlan['times'];
    return timesWithoutBounds(times, this.#spread).next(time) === time;
  }
}

/**
 * Returns the moment up to which a series has answered its times. Without any run it is known only if the series began
 * with a change of the schedule.
 */
function endOf({ from, first, last }: Series): number | undefined {
  if (last !== undefined && last >= first) return last;
  return from === undefined ? first - 1 : undefined;
}

/** Postpones the search for the next time to `nextAt`. */
export function postponeSearch({ ran, lastAt }: RanRecord): RanRecord {
  return { ran: `${ran}${setBackMark}`, lastAt };
}

function numberOf(text: string | undefined): number | undefined {
  return text === undefined || text === '' ? undefined : Number(text);
}

/** Joins the two series with the fewest times between them, if there are too many series. Those times count as run. */
function joined(ended: readonly (Series & { last: number })[]): (Series & { last: number })[] {
  const series = ended.toSorted((a, b) => a.first - b.first);
  while (series.length > maxSeries) {
    const gaps = series.slice(1).map(({ first }, i) => first - (series[i]?.last ?? first));
    const at = gaps.indexOf(Math.min(...gaps));
    const [earlier, later] = series.splice(at, 2) as [Series & { last: number }, Series & { last: number }];
    series.splice(at, 0, { from: earlier.from, first: earlier.first, last: Math.max(earlier.last, later.last) });
  }
  return series;
}

function textOf(
  from: number | undefined,
  { first, last, by }: Omit<Series, 'from' | 'last'> & Partial<Series>,
): string {
  return `${from === undefined ? '' : `${from}:`}${first}-${last ?? ''}${by === undefined ? '' : `/${by}`}`;
}
