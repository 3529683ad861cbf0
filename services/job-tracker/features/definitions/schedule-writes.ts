/** Compares a stored schedule with a definition, and creates or updates it. ApplyDefinitions and PutSchedule share this. */
import { isDeepStrictEqual } from 'node:util';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { requireAccepted } from '../../../../shared/grpc/submit-refusal.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { givenFields, zeroIsValue } from '../../../../shared/job/given-fields.ts';
import { changeableFields, jobFieldNamed } from '../../../../shared/job/job-fields.ts';
import type { Admission } from '../../core/admit/admission.ts';
import type { KeptBy } from '../../core/admit/submission.ts';
import type { ScheduleControl } from '../schedules/edits/schedule-control.ts';
import type { WithStatus } from '../../store/status-store.ts';

export interface ScheduleWriteDeps {
  admission: Pick<Admission, 'submit'>;
  schedules: Pick<ScheduleControl, 'get' | 'update' | 'remove'>;
  store: WithStatus<'findSchedule' | 'findInstance'>;
}

/** One write of a schedule. */
export interface ScheduleWrite {
  job: Job__Output;
  /** Id of the new version. */
  id: string;
  /** Throws if the partition has had another owner since the schedule was read. */
  requireSameEpoch: () => void;
}

/** Returns the fields of a job that are set and that an update can change. */
export function definitionOf(job: Job__Output): Values {
  return Object.fromEntries(Object.entries(givenFields(job)).filter(([name]) => changeableFields.includes(name)));
}

/** Returns the names of the fields in which two definitions differ. */
export function differingFields(before: Values, after: Values): string[] {
  return changeableFields.filter((name) => !isDeepStrictEqual(before[name], after[name]));
}

/** Returns the named fields of a definition. */
export function pickFields(values: Values, names: readonly string[]): Values {
  return Object.fromEntries(names.map((name) => [name, values[name]]));
}

/** Returns the warnings of the submit. Throws NOT_CHANGEABLE if the task is in use, and the errors of a submit. */
export async function createSchedule(
  deps: ScheduleWriteDeps,
  write: ScheduleWrite,
  keptBy?: KeptBy,
): Promise<string[]> {
  const { job, id } = write;
  write.requireSameEpoch();
  const [result = {}] = await deps.admission.submit([encodeJob({ ...job, instance_id: id })], false, keptBy);
  const { outcome, existing_instance_id: existing, message } = requireAccepted(result);
  if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') throw taskInUse(job, existing);
  return message ? [message] : [];
}

/** Returns the warnings of the update, or undefined if the schedule has ended meanwhile. Throws the errors of an update. */
export async function updateSchedule(
  deps: ScheduleWriteDeps,
  { job, id, requireSameEpoch }: ScheduleWrite,
  changed: readonly string[],
): Promise<string[] | undefined> {
  // A named timing field would move the next fire. Content that is not named would count as hidden.
  const fields = changeableFields.filter(
    (name) => changed.includes(name) || zeroIsValue.has(name) || jobFieldNamed(name)?.kind === 'content',
  );
  const { node_group: nodeGroup, task_id: taskId } = job;
  try {
    const order = { nodeGroup, taskId, instanceId: id, change: job, fields, version: 0, checkStart: requireSameEpoch };
    return (await deps.schedules.update(order)).warnings;
  } catch (error) {
    const isMissing = toLtsError(error).reason === 'NOT_FOUND';
    if (isMissing && (await deps.store.status.findSchedule(nodeGroup, taskId)) === undefined) return undefined;
    throw error;
  }
}

/** The refusal of a new schedule whose task belongs to another job. */
export function taskInUse({ task_id: task, node_group: group }: Job__Output, id: string | undefined): LtsError {
  return new LtsError(
    'NOT_CHANGEABLE',
    `task ${task} of group ${group} has a job that waits or runs (${id}); cancel it, or apply again later`,
  );
}
