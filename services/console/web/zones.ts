import type { Job } from './state/calls.ts';
import { preferences } from './state/preferences.ts';

const dayMs = 86_400_000;
const browserZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Returns the zone in which the console shows times. */
export function viewerZone(): string {
  return preferences.value.zone === 'utc' ? 'UTC' : browserZone;
}

/** Returns the zone in which the times of a job are typed: its own, or that of the console if it has none. */
export function inputZone(job: Job = {}): string {
  const isZoned = job.cron_expression ?? job.daily_window ?? job.calendar ?? job.data_period;
  const zone = job.time_zone ?? (isZoned === undefined ? viewerZone() : 'UTC');
  try {
    wallTime(0, zone);
    return zone;
  } catch {
    // The name is half typed.
    return 'UTC';
  }
}

/** Formats a time for an input of the type datetime-local. */
export function wallTime(at: number, timeZone: string): string {
  // Swedish dates are those of ISO 8601, but for the zeros of early years.
  return new Date(at).toLocaleString('sv', { timeZone }).replace(' ', 'T').padStart(19, '0').replace(/:00$/, '');
}

/** The inverse of `wallTime`, or NaN. A time that comes twice is the first, and a skipped one moves past the gap. */
export function parseWallTime(text: string, zone: string): number {
  const wall = Date.parse(`${text}Z`);
  const offsetAt = (at: number): number => Date.parse(`${wallTime(at, zone)}Z`) - at;
  const [early, late] = [wall - offsetAt(wall - dayMs), wall - offsetAt(wall + dayMs)];
  return [early, late].find((at) => at + offsetAt(at) === wall) ?? early;
}
