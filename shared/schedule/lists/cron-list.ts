import type { CronTimetable } from '../cron-timetable.ts';
import type { Timetable } from '../timetable.ts';

/** Returns the expressions of a schedule, which semicolons separate. */
export function splitExpressions(text: string): string[] {
  return text.split(';').map((expression) => expression.trim());
}

/** Returns the earliest of some times, or undefined if there is none. */
export function earliest(times: readonly (number | undefined)[]): number | undefined {
  const found = times.filter((time) => time !== undefined);
  return found.length === 0 ? undefined : Math.min(...found);
}

/** The times of several cron expressions. A time that they share comes once. */
export class CronList implements Timetable {
  readonly members: readonly CronTimetable[];

  constructor(members: readonly CronTimetable[]) {
    this.members = members;
  }

  next(from: number): number | undefined {
    return earliest(this.members.map((member) => member.next(from)));
  }
}
