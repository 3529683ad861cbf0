/** Finds the runs that a call has changed, since most requests name them only by an id or a filter. */
import type { CallRecord } from '../../../../shared/access/call-records.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { MethodName, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { isId } from '../../../../shared/ids.ts';
import { outermostRunOf } from '../../core/reads/enclosing-run.ts';
import type { AuditRow } from '../../store/audit-store.ts';
import type { WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findInstance' | 'findJobs'>;
type ChangedRuns = Pick<AuditRow, 'taskIds' | 'runCount'> & Partial<Pick<AuditRow, 'nodeGroup'>>;

export const noRuns: ChangedRuns = { taskIds: [], runCount: 0 };

/** The calls that take a filter, with the runs that a reply names as changed. */
const listedRuns: { [Name in MethodName]?: (reply: ReplyOf<Name>) => (Instance | null | undefined)[] } = {
  'JobService/CancelJobs': ({ instances = [] }) => instances,
  'JobService/DismissFailures': ({ instances = [] }) => instances,
  'JobService/RunBackoffsNow': ({ instances = [] }) => instances,
  'JobService/EraseJobs': ({ jobs = [] }) => jobs.filter(({ spared }) => !spared).map(({ instance }) => instance),
  'JobService/RetryJobs': ({ jobs = [] }) =>
    jobs.filter(({ outcome }) => outcome === 'RETRY_OUTCOME_ACCEPTED').map(({ instance }) => instance),
};

/**
 * Returns the runs of a call, or undefined if it could have changed many and has changed none.
 *
 * @param reply undefined if the call has failed
 */
export async function changedRuns(
  store: Store,
  name: MethodName,
  record: CallRecord,
  reply: unknown,
): Promise<ChangedRuns | undefined> {
  if (name === 'ScheduleService/BackfillSchedule')
    return { ...noRuns, runCount: (reply as ReplyOf<typeof name> | undefined)?.instance_ids?.length ?? 0 };
  if (!name.startsWith('JobService/')) return noRuns;
  if (reply === undefined) return { ...(await runWithId(store, record.target, record)), runCount: 0 };
  const listed = listedRuns[name]?.(reply as never);
  if (listed === undefined) {
    const { instance_id: id, instance_ids: ids, instance_count: count } = reply as NamedRuns;
    return { ...(await runWithId(store, id ?? ids?.[0] ?? record.target, record)), runCount: count ?? 1 };
  }
  // An erasure also covers ignored duplicates, which its reply does not list.
  if (listed.length === 0) return name === 'JobService/EraseJobs' ? noRuns : undefined;
  const parents = new Set(listed.flatMap((run) => run?.parent || []));
  const taskIds = listed.flatMap((run) => (run?.parent ? [] : (run?.job?.task_id ?? [])));
  for (const id of parents) taskIds.push(...(await runWithId(store, id, record)).taskIds);
  return { taskIds: [...new Set(taskIds)], runCount: listed.length };
}

/** The fields in which replies name the runs of one task. */
interface NamedRuns {
  instance_id?: string;
  instance_ids?: string[];
  instance_count?: number;
}

/** Returns the task and group of a run. A run outside the group of the record is not for the readers of that record. */
async function runWithId(store: Store, id: string, { nodeGroup }: CallRecord): Promise<Omit<ChangedRuns, 'runCount'>> {
  const row = isId(id) ? await store.status.findInstance({ id }) : undefined;
  if (row === undefined || row.nodeGroup !== (nodeGroup || row.nodeGroup)) return noRuns;
  const run = await outermostRunOf(store, row);
  return { nodeGroup: row.nodeGroup, taskIds: [(run.nodeGroup === row.nodeGroup ? run : row).taskId] };
}
