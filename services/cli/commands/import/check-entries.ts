import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { formatInstant, parseInstant } from '../../../../shared/schedule/instant.ts';
import {
  planOf,
  type SchedulePlan,
  timesWithoutBounds,
  timetableOf,
} from '../../../../shared/schedule/schedule-plan.ts';
import { jobFromRecord } from '../../job-input/job-from-record.ts';
import { UsageError } from '../../usage-error.ts';
import { type Entry, type FileJob, LeftOut, withoutTimes } from './entry.ts';

/** The value in a refusal of a field that may hold a password. */
const shownContent = /^((?:ext_params|payload|script|web_call|sharding)\b.*?) is ".*"(?=; )/s;

/**
 * Leaves out the jobs that `lts apply` or a tracker would refuse. Returns the number of jobs that would not fire at the
 * next time which the source has stored.
 *
 * @param start no schedule fires before it. 0 means now
 */
export function checkEntries(entries: readonly Entry[], start: number, now: number): number {
  const owners = new Map<string, Entry>();
  let mismatches = 0;
  for (const each of entries)
    each.map((entry) => {
      const { job, storedNext } = entry;
      const plan = checkedPlan(job, now);
      const { times } = plan;
      if (plan.count > 0 && job['suspended'] !== true) subtractRunsBefore(entry, plan, storedNext || now, start);
      if (start > (parseInstant((job['start_time'] ?? 0) as string) ?? 0)) job['start_time'] = formatInstant(start);
      requireTimeLeft(entry, Math.max(start, now));
      const key = `${String(job['node_group'])} ${String(job['task_id'])}`;
      if (owners.has(key)) throw new LeftOut(`${owners.get(key)?.source} has the same task and group`);
      owners.set(key, entry);
      if (storedNext <= 0 || timesWithoutBounds(times, '').next(storedNext) === storedNext) return;
      mismatches++;
      entry.note(`its stored next time, ${formatInstant(storedNext)}, is none of its times here; check --zone`);
    });
  for (const each of entries) each.map((entry) => dropMissingFollowers(entry, owners));
  return mismatches;
}

/** Takes the followers that are left out off a job, and notes them. */
function dropMissingFollowers(entry: Entry, taken: ReadonlyMap<string, Entry>): void {
  const { job } = entry;
  const followers = ((job['followers'] ?? []) as string[]).filter((task) => {
    const isTaken = taken.has(`${String(job['node_group'])} ${task}`);
    if (!isTaken) entry.note(`its follower ${task} is not started: it is left out`);
    return isTaken;
  });
  if (followers.length > 0) entry.set({ followers });
  else delete job['followers'];
}

/** Takes the runs that the old scheduler makes until the change-over off the count. Throws LeftOut if none is left. */
function subtractRunsBefore(entry: Entry, plan: SchedulePlan, from: number, start: number): void {
  const timetable = timetableOf(plan, '');
  let at = timetable.next(from);
  let runs = 0;
  // An interval may have billions of times before the change-over.
  if (plan.times.kind === 'repeat') runs = Math.max(Math.ceil((start - (at ?? start)) / plan.times.interval), 0);
  else for (; at !== undefined && at < start && runs < plan.count; at = timetable.next(at + 1)) runs++;
  if (runs >= plan.count) throw new LeftOut('it has no time left');
  entry.set({ repeat_count: plan.count - runs });
}

/** Throws LeftOut for a schedule that has ended. A cron expression of a past year marks a job that is started by hand. */
function requireTimeLeft(entry: Entry, from: number): void {
  const { job } = entry;
  const end = parseInstant((job['end_time'] ?? '') as string);
  if ((end ?? from) >= from && timetableOf(checkedPlan(job, from), '').next(from) !== undefined) return;
  if (end !== undefined) throw new LeftOut('it has no time left');
  entry.note(`it is suspended, because ${String(job['cron_expression'])} has no time left`);
  entry.set(withoutTimes);
}

function checkedPlan(job: FileJob, now: number): SchedulePlan {
  try {
    const plan = planOf(jobFromRecord({ place: 'it', read: () => structuredClone(job) }), now);
    if (plan === undefined) throw new LeftOut('it has neither a cron expression nor an interval');
    return plan;
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof LtsError)) throw error;
    throw new LeftOut(error.message.replace('it is not a job: ', '').replace(shownContent, '$1 is refused'));
  }
}
