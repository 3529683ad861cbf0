/** Finds the schedules whose last run has not done its work. */
import { LRUCache } from 'lru-cache';
import { newestRuns, runPages } from '../store/find-runs.js';
import type { GroupChoice } from '../store/group-choice.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { failedStates } from './failure-cause.js';

type Store = WithStatus<'listInstances' | 'findSchedule'>;

/** Maximum pages of a thousand failed runs that are read, and of runs in which one success is searched. */
const [maxFailurePages, maxSuccessPages] = [30, 20];

/** Ids of failed runs that a success has followed. That stays true, so each is searched for once. */
const overcome = new LRUCache<string, true>({ max: 50_000 });

/** Returns the schedules whose task has not succeeded since its newest failed run, without their jobs, in any order. */
export async function failingSchedules(store: Store, nodeGroup: GroupChoice): Promise<ScheduleRow[]> {
  const newest = new Map<string, InstanceRow>();
  let pages = 0;
  for await (const runs of runPages(store, { nodeGroup, states: failedStates })) {
    for (const run of runs) {
      const key = `${run.nodeGroup} ${run.taskId}`;
      if (run.scheduledAt > 0 && !newest.has(key)) newest.set(key, { ...run, message: '' });
    }
    if (++pages === maxFailurePages) break;
  }
  const failing: ScheduleRow[] = [];
  for (const run of newest.values()) {
    const schedule = overcome.has(run.id) ? undefined : await store.status.findSchedule(run.nodeGroup, run.taskId);
    if (schedule === undefined) continue;
    const filter = { nodeGroup: run.nodeGroup, taskId: run.taskId, states: ['SUCCEEDED'] as const, from: run.endedAt };
    const [success] = await newestRuns(store, filter, 1, maxSuccessPages);
    if (success !== undefined && success.seq > run.seq) overcome.set(run.id, true);
    else failing.push({ ...schedule, job: undefined });
  }
  return failing;
}
