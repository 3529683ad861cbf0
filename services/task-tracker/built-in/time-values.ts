import type { RunnerContext } from '../run/runner.ts';

/** Returns the times of a run as text, by the names of their headers. Scripts get them as variables in upper case. */
export function timeValues({ scheduledTime, period }: RunnerContext): Record<string, string> {
  return {
    'job-scheduled-time': scheduledTime.toISOString(),
    ...(period && {
      'job-period-from': period.from.toISOString(),
      'job-period-until': period.until.toISOString(),
      'job-period-date': period.date,
    }),
  };
}
