/** Serves PutSchedule: makes one schedule without an owner exist as given. It writes no entry of the catalog. */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { jobOfSchedule } from '../../store/common/open-rules.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ReplyOf } from '../../../../shared/grpc/methods.ts';
import { withEveryIndex } from '../../../../shared/job/new-input/every-index.ts';
import { type RecordedChange, scheduleOwners } from './applied.ts';
import type { DeclaredScheduleDeps } from './declared-schedules.ts';
import { createSchedule, definitionOf, differingFields, pickFields, updateSchedule } from './schedule-writes.ts';

/** One call of PutSchedule. */
export interface PutOrder {
  /** The checked job, without the fields of a submission. */
  job: Job__Output;
  /** Whether a stored schedule of another type refuses the call. */
  isSameTypeOnly: boolean;
  requireSameEpoch: () => void;
  record: (change: RecordedChange) => Promise<void>;
}

const staysActive = 'the schedule stays active, because `suspended` counts only for a new one; suspend it to stop it';

/** Call it in the turn of the group. Throws NOT_CHANGEABLE, and the errors of a submit and of an update. */
export async function putSchedule(
  deps: DeclaredScheduleDeps,
  { job, isSameTypeOnly, requireSameEpoch, record }: PutOrder,
): Promise<ReplyOf<'ScheduleService/PutSchedule'>> {
  const { node_group: nodeGroup, task_id: task } = job;
  await deps.catalog.refresh();
  const owner = scheduleOwners(deps.catalog)(nodeGroup, task);
  if (owner !== '')
    throw new LtsError(
      'NOT_CHANGEABLE',
      `schedule ${task} of group ${nodeGroup} belongs to ${owner}; use another task_id, or let that owner drop it first`,
    );
  const row = await deps.store.status.findSchedule(nodeGroup, task);
  const stored = row?.job && jobOfSchedule(row.policy, row.job);
  if (stored && isSameTypeOnly && stored.type !== job.type)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `task ${task} of group ${nodeGroup} is a schedule of type ${stored.type}, not ${job.type}; use another task_id, or same_type_only: false to change its type`,
    );
  const before = stored ? definitionOf(stored) : {};
  const after = definitionOf(withEveryIndex(job, stored));
  const changed = differingFields(before, after);
  const ignored = job.suspended && row?.state === 'ACTIVE' ? [staysActive] : [];
  if (changed.length === 0) return { outcome: 'DEFINITION_OUTCOME_UNCHANGED', warnings: ignored };

  const write = { job, id: deps.newId(deps.clock.now()), requireSameEpoch };
  const updateWarnings = stored && (await updateSchedule(deps, write, changed));
  const warnings = updateWarnings ? [...updateWarnings, ...ignored] : await createSchedule(deps, write);
  const outcome = updateWarnings ? 'DEFINITION_OUTCOME_CHANGED' : 'DEFINITION_OUTCOME_CREATED';
  const fields = updateWarnings ? changed : [];
  await record({
    nodeGroup,
    target: task,
    before: pickFields(before, changed),
    after: { outcome, instance_id: write.id, fields, job: pickFields(after, changed) },
  });
  return { outcome, changed_fields: fields, warnings };
}
