import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { ListScheduleVersionsRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ListScheduleVersionsRequest.ts';
import type { ListScheduleVersionsResponse } from '../../../../../shared/grpc/generated/lts/v1/ListScheduleVersionsResponse.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { changedSecrets, withoutSecrets } from '../../../../../shared/job/built-in-jobs.ts';
import type { WithAudit } from '../../../store/audit-store.ts';
import type { PastDefinition } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';

/** Maximum number of audit records that are read to find the authors of changes. */
const maxRecords = 1_000;
/** Maximum size of all texts in one reply, because a message may have 4 MiB. */
const maxBytes = 2 * 1024 * 1024;

/** Lists the current and earlier definitions of a schedule, with their authors. */
export async function listVersions(
  store: WithStatus<'findSchedule' | 'listDefinitions'> & WithAudit<'listAudit'>,
  { node_group: nodeGroup, task_id: taskId }: ListScheduleVersionsRequest__Output,
): Promise<ListScheduleVersionsResponse> {
  const [now, before, callers] = await Promise.all([
    store.status.findSchedule(nodeGroup, taskId),
    store.status.listDefinitions(nodeGroup, taskId),
    callersOf(store, nodeGroup, taskId),
  ]);
  const all: PastDefinition[] = now?.job === undefined ? before : [{ ...now, job: now.job, deletedAt: 0 }, ...before];
  if (all.length === 0)
    throw new LtsError('NOT_FOUND', `group ${nodeGroup} has no schedule ${taskId}; check the task and the group`);
  let bytes = 0;
  const fitting = all.filter(({ job }, i) => (bytes += job.length) <= maxBytes || i === 0);
  return {
    versions: fitting.map(({ version, id, createdAt, job, deletedAt }, i) => ({
      deleted_at: deletedAt,
      version,
      schedule_id: id,
      created_at: createdAt,
      caller: callers.get(id) ?? '',
      job: withoutSecrets(decodeJob(job)),
      changed_values: changedSecrets(decodeJob(all[i + 1]?.job ?? job), decodeJob(job)),
    })),
  };
}

/** Returns an earlier definition with its hidden values. Throws NOT_FOUND. */
export async function findVersion(
  store: WithStatus<'listDefinitions'>,
  { nodeGroup, taskId }: { nodeGroup: string; taskId: string },
  version: number,
): Promise<Job__Output> {
  const found = (await store.status.listDefinitions(nodeGroup, taskId)).find((each) => each.version === version);
  if (found !== undefined) return decodeJob(found.job);
  throw new LtsError(
    'NOT_FOUND',
    `schedule ${taskId} of group ${nodeGroup} has no earlier version ${version}; list its versions`,
  );
}

/** Returns the authors of a schedule's changes, by the ids of the changes. */
async function callersOf(
  store: WithAudit<'listAudit'>,
  nodeGroup: string,
  taskId: string,
): Promise<Map<string, string>> {
  const { rows } = await store.audit.listAudit({
    caller: '',
    method: '',
    nodeGroup,
    target: taskId,
    from: 0,
    until: 0,
    before: undefined,
    limit: maxRecords,
  });
  return new Map(
    rows.flatMap(({ newValue, caller, reason }) => {
      if (reason === 'NOT_PERMITTED') return [];
      const id = /"instance_id":"([0-9a-f-]{36})"/.exec(newValue)?.[1];
      return id === undefined ? [] : [[id, caller] as const];
    }),
  );
}
