/** Finds the schedules whose last run has not done its work. */
import { lruCache } from '../../../../../shared/lru-cache.ts';
import { newestRuns, runPages } from '../../../store/find-runs.ts';
import { type GroupChoice, isChosen } from '../../../store/group-choice.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { failedStates } from '../../../core/reads/failure-cause.ts';
import { partSchedules } from './part-schedules.ts';
import { stepCountsOf } from '../../../core/reads/step-counts.ts';

type Store = WithStatus<'listInstances' | 'findSchedule' | 'findInstance' | 'findJobs' | 'listByIds' | 'findDeletions'>;

/** Maximum pages of a thousand failed runs that are read, and of runs in which one success is searched. */
const [maxFailurePages, maxSuccessPages] = [30, 20];

/** Ids of failed runs that a success has followed. That stays true, so each is searched for once. */
const overcome = lruCache<string, true>(50_000);

/**
 * Returns the schedules whose task has not succeeded since its newest failed run, or only with a failed step. They are
 * without their jobs, in any order. The runs of a deleted schedule do not count for the next one of its task.
 *
 * @param withOpenPeriods groups and tasks, with a space between them, that are failing whatever their last run
 */
export async function failingSchedules(
  store: Store,
  nodeGroup: GroupChoice,
  withOpenPeriods: Iterable<string> = [],
): Promise<ScheduleRow[]> {
  const newest = new Map<string, InstanceRow>();
  const scheduleOf = partSchedules(store);
  let pages = 0;
  for await (const runs of runPages(store, { nodeGroup, states: failedStates }, 1_000, { withParts: true })) {
    for (const run of runs) {
      const isPart = run.parent !== undefined;
      const taskId = !isPart && run.scheduledAt > 0 ? run.taskId : await scheduleOf(run);
      const key = `${run.nodeGroup} ${taskId} ${isPart}`;
      if (taskId !== '' && !newest.has(key)) newest.set(key, { ...run, taskId, message: '' });
    }
    if (++pages === maxFailurePages) break;
  }
  const failing = new Map<string, ScheduleRow>();
  const failed = [...newest.values()];
  const deletions = await store.status.findDeletions(failed.map(({ nodeGroup, taskId }) => ({ nodeGroup, taskId })));
  for (const run of failed.filter(({ createdAt }, at) => createdAt > (deletions[at] ?? 0))) {
    const schedule = overcome.has(run.id) ? undefined : await store.status.findSchedule(run.nodeGroup, run.taskId);
    if (schedule === undefined) continue;
    // The run of a failed part may still go on, and then the one before it counts.
    const from = run.parent === undefined ? run.endedAt : 0;
    const filter = { nodeGroup: run.nodeGroup, taskId: run.taskId, states: ['SUCCEEDED'] as const, from };
    const [success] = await newestRuns(store, filter, 1, maxSuccessPages);
    const isPartial = success !== undefined && Boolean((await stepCountsOf(store, success)).failed_steps);
    if (success !== undefined && success.seq > run.seq && !isPartial) overcome.set(run.id, true);
    else if (isPartial || run.parent === undefined)
      failing.set(`${run.nodeGroup} ${run.taskId}`, { ...schedule, job: undefined });
  }
  for (const name of withOpenPeriods) {
    const [group = ''] = name.split(' ', 1);
    const schedule =
      isChosen(group, nodeGroup) && (await store.status.findSchedule(group, name.slice(group.length + 1)));
    if (schedule) failing.set(name, { ...schedule, job: undefined });
  }
  return [...failing.values()];
}
