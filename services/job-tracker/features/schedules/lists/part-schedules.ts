import { lruCache } from '../../../../../shared/lru-cache.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { enclosingRunOf } from '../../../core/reads/enclosing-run.ts';

/** Maximum number of runs that one search reads. The next search goes on from the cache. */
const maxReads = 500;

/** The task of the schedule by the id of a run that has parts. Empty if it belongs to no schedule. */
const cache = lruCache<string, string>(50_000);

/** Returns a function that finds the task of the schedule to which a part belongs, within its group. Empty means none. */
export function partSchedules(store: WithStatus<'findInstance' | 'findJobs'>): (part: InstanceRow) => Promise<string> {
  let reads = 0;
  const taskOf = async (id: string): Promise<string | undefined> => {
    if (cache.has(id) || ++reads > maxReads) return cache.get(id);
    const run = await store.status.findInstance({ id });
    const isFired = run !== undefined && run.scheduledAt > 0 && (await enclosingRunOf(store, run)) === undefined;
    const task = run?.parent === undefined ? (isFired ? run.taskId : '') : await taskOf(run.parent);
    cache.set(id, task);
    return task;
  };
  return async ({ parent }) => (parent === undefined ? '' : ((await taskOf(parent)) ?? ''));
}
