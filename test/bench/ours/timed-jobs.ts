import type { NewJob } from '../../../shared/job/new-job.ts';
import { nodeGroupOf } from './settings.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;

/** Jobs of one kind. */
export interface TimedJobs {
  /**
   * The kind of job:
   * - minutely: fires once a minute; half of them by cron, half by repeat, half of each may overlap
   * - far: fires first in some days, by cron
   * - burst: fires at `at`, and not again during the benchmark
   * - waiting: no schedule; runs once in some days
   */
  kind: 'minutely' | 'far' | 'burst' | 'waiting';
  /** Number of the first job, which is also its task_id. */
  first: number;
  count: number;
  /**
   * For minutely jobs, the first time of the repeats; for burst, the time of all; otherwise now. A whole second in
   * milliseconds since 1970 UTC.
   */
  at: number;
}

/** Settings that all jobs share. */
export interface TimedSettings {
  groups: number;
  /** Bytes per job. */
  payload: string;
  /** Whether the schedules have the calendar of bench-calendar.ts. */
  calendar?: boolean;
}

/** @param index among those of its kind */
export function timedJob(
  { kind, first, count, at }: TimedJobs,
  index: number,
  { groups, payload, calendar }: TimedSettings,
): NewJob {
  const number = first + index;
  const job = {
    task_id: String(number),
    node_group: nodeGroupOf(number, groups),
    payload,
    ...(calendar && { calendar: { name: 'bench' }, time_zone: 'UTC' }),
  };
  const inDays = at + 2 * dayMs + Math.floor((index / count) * 300 * dayMs);
  switch (kind) {
    case 'minutely': {
      const offset = offsetInMinute(index, count);
      const overlap = index % 4 < 2 ? {} : { rely_on_prev_cycle: false };
      if (index % 2 === 0)
        return { ...job, ...overlap, cron_dialect: 'QUARTZ', cron_expression: `${offset / 1_000} * * * * ?` };
      return { ...job, ...overlap, repeat_interval: minuteMs, repeat_count: -1, trigger_time: at + offset };
    }
    case 'far': {
      const date = new Date(inDays);
      return {
        ...job,
        cron_dialect: 'QUARTZ',
        cron_expression: `${date.getUTCSeconds()} ${date.getUTCMinutes()} ${date.getUTCHours()} ${date.getUTCDate()} ${date.getUTCMonth() + 1} ?`,
      };
    }
    case 'burst':
      return { ...job, repeat_interval: dayMs, repeat_count: -1, trigger_time: at };
    case 'waiting':
      return { ...job, trigger_time: inDays };
  }
}

/** Delay of a minutely job after each minute (cron), or after `at` plus whole minutes (repeat). */
export function offsetInMinute(index: number, count: number): number {
  const among = index >> 1;
  // Crons fire at whole seconds, repeats are spread evenly.
  if (index % 2 === 0) return (among % 60) * 1_000;
  return Math.floor((among / Math.ceil(count / 2)) * minuteMs);
}

/** Times of a minutely job, from `from` (inclusive) to `to`. */
export function minutelyTimes(index: number, { count, at }: TimedJobs, from: number, to: number): number[] {
  const origin = index % 2 === 0 ? 0 : at;
  const offset = origin + offsetInMinute(index, count);
  const times: number[] = [];
  for (let time = offset + Math.ceil((from - offset) / minuteMs) * minuteMs; time < to; time += minuteMs)
    times.push(time);
  return times;
}
