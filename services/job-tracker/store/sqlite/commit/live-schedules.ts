import { newSeries, type RanRecord, replacedSeries } from '../../ran-record.ts';
import { pastPeriodsMs } from '../../schedule-store.ts';
import { runKeyRanges } from '../../task-key.ts';
import { keepIdOnly } from './known-ids.ts';
import type { LiveRun, LiveSchedule } from './schedule-sql.ts';
import { freshFactsOf, type WriterState } from './writer-state.ts';
import { moveWaiting } from './queued.ts';
import type { Facts } from './facts-cache.ts';

/** Number of runs above which those on workers are searched among all attempts. */
const maxRunsByKey = 1_000;

/** Returns the live schedule of a task. Costs nothing if the group has no schedules. */
export function scheduleOf(w: WriterState, groupId: number, taskId: string): LiveSchedule | undefined {
  return w.scheduled.has(groupId) ? w.schedules.byTask.get(groupId, taskId) : undefined;
}

/** Returns the record of what has run when the schedule is changed now. */
export function newSeriesOf(w: WriterState, { seq, ran, lastAt }: LiveSchedule, at: number): RanRecord {
  const createdAt = w.schedules.createdAt.get(seq) ?? 0;
  return newSeries({ ran: ran ?? undefined, lastAt: lastAt ?? undefined, createdAt }, at);
}

/** Returns the record of what has run when the schedule is replaced. */
export function replacedSeriesOf(
  w: WriterState,
  { seq, ran, lastAt, plan }: LiveSchedule,
  replaced: { createdAt: number; plan: string },
): RanRecord {
  const createdAt = w.schedules.createdAt.get(seq) ?? 0;
  return replacedSeries({ ran: ran ?? undefined, lastAt: lastAt ?? undefined, createdAt, plan }, replaced);
}

/** Ends the schedule. Its id stays known until it is purged. */
export function endSchedule(w: WriterState, { sched, seq, groupId }: LiveSchedule, at: number): void {
  w.schedules.keepPeriods.run(at, sched);
  w.schedules.purgePeriods.run(groupId, at - pastPeriodsMs);
  w.schedules.remove.run(sched);
  keepIdOnly(w, seq, at);
}

/** Ends the schedule, and keeps its versions for a restore. */
export function deleteSchedule(w: WriterState, live: LiveSchedule, at: number): void {
  w.schedules.keepDeleted.run(at, live.sched);
  endSchedule(w, live, at);
}

/** Reads live runs of a task by their keys, beginning with this key. */
export function runsFrom(w: WriterState, groupId: number, taskId: string, key: string, limit: number): LiveRun[] {
  let runs: LiveRun[] = [];
  for (const [from, to] of runKeyRanges(taskId)) {
    const room = limit - runs.length;
    if (room > 0)
      runs = runs.concat(w.schedules.runs.all(groupId, key > from ? key : from, to, room === Infinity ? -1 : room));
  }
  return runs;
}

/** Returns the live runs of a task in the order of arrival, or undefined if there are more than `most`. */
export function runsUpTo(w: WriterState, groupId: number, taskId: string, max: number): LiveRun[] | undefined {
  const runs = runsFrom(w, groupId, taskId, '', max + 1);
  return runs.length > max ? undefined : runs.sort((a, b) => a.seq - b.seq);
}

/** Returns runs on workers in the order of arrival. */
export function runningOf(w: WriterState, groupId: number, taskId: string): LiveRun[] {
  return w.schedules.running.all(groupId, ...runKeyRanges(taskId).flat());
}

/** Allows the runs to wait for retries again, and makes parked sleepers due. */
export function letGoOn(w: WriterState, { groupId, part }: LiveSchedule, taskId: string, at: number): void {
  for (const seq of w.schedules.parked.all(part, groupId, ...runKeyRanges(taskId).flat()))
    moveWaiting(w, seq, freshFactsOf(w, seq, part) as Facts, at);
  for (const { seq } of runsUpTo(w, groupId, taskId, maxRunsByKey) ?? runningOf(w, groupId, taskId))
    w.schedules.unmarkLast.run(seq);
}

/** Reads which groups have schedules. */
export function readScheduledGroups(w: WriterState): void {
  w.scheduled.clear();
  for (const groupId of w.schedules.groups.all()) w.scheduled.add(groupId);
}
