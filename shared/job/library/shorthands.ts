import { isId, timeOfId } from '../../ids.ts';
import { type Clock, systemClock } from '../../time/clock.ts';
import { keepDelay } from '../../time/relative-time.ts';
import { milliseconds, refuse, type Values } from '../field-checks.ts';
import { withoutTemporal } from '../../time/given-time.ts';

/** Checks a delay. A number may come from jitter, or from a time that has just passed. */
export function delayMsOf(given: unknown, field: string): number {
  const delay = withoutTemporal(given, field);
  return Number(milliseconds(typeof delay === 'number' ? Math.max(Math.ceil(delay), 0) : delay, field));
}

/** Lets a `repeat_interval` without a count repeat without end. */
export function withEndlessRepeat<T>(given: T): T {
  const job = given as Values | null | undefined;
  const isAlone = job?.['repeat_interval'] && job['repeat_count'] === undefined && !job['daily_window'];
  return isAlone ? { ...given, repeat_count: -1 } : given;
}

/** Expands what only the libraries accept in a job: `delay`, and a `repeat_interval` alone. Throws INVALID_ARGUMENT. */
export function withShorthands<T>(given: T): T {
  return withDelay(withEndlessRepeat(given));
}

/** Converts `delay` to `trigger_time`. Throws INVALID_ARGUMENT. */
export function withDelay<T>(given: T, clock: Clock = systemClock): T {
  const job = given as Values | null | undefined;
  if (job?.['delay'] === undefined) return job as T;
  const { delay, ...fields } = job;
  if (delay === null) return fields as T;
  if (fields['trigger_time']) refuse('delay', delay, 'the job has trigger_time; give only one');
  const [delayMs, id] = [delayMsOf(delay, 'delay'), fields['instance_id']];
  // A job that is sent again under its id must have the same content.
  const at = (typeof id === 'string' && isId(id) ? timeOfId(id) : clock.now()) + delayMs;
  return keepDelay({ ...fields, trigger_time: at }, at, delayMs) as T;
}
