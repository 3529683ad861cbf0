import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { contract } from '../../../../shared/grpc/contract.ts';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { secretsOf, withoutSecrets } from '../../../../shared/job/built-in-jobs.ts';
import { changedFields } from '../../../../shared/job/changed-fields.ts';
import { changeableFields } from '../../../../shared/job/job-fields.ts';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { withoutInspected } from '../../../../shared/job/job-tree.ts';
import { withEveryIndex } from '../../../../shared/job/new-input/every-index.ts';
import { isBareReference } from '../../../../shared/secrets/references.ts';
import { withoutDefaultValues } from '../../../../shared/definitions/plain-fields.ts';
import { describeChanges } from '../../output/describe-changes.ts';
import type { Target } from '../../target.ts';

const notShown = 'values that are not shown';

/** Reads the live schedule of a task. Returns undefined if there is none. */
export async function liveSchedule(
  { node_group = '', task_id = '' }: Job,
  target: Target,
): Promise<Schedule__Output | undefined> {
  try {
    const { schedule } = await target.call('ScheduleService/GetSchedule', { node_group, task_id, live_only: true });
    return schedule ?? undefined;
  } catch (error) {
    if (error instanceof LtsError && error.reason === 'NOT_FOUND') return undefined;
    throw error;
  }
}

/** Describes the differences between a schedule and a job. Empty if there are none. */
export async function scheduleChanges(schedule: Schedule__Output, job: Job, target: Target): Promise<string> {
  const { job: before, payloads_hidden: lacksPayloads } = schedule;
  const wanted = withoutSecrets(decoded(withEveryIndex(lacksPayloads ? withoutInspected(job) : job, before)));
  const shown = changedFields(withoutDefaultValues(before ?? {}), withoutDefaultValues(wanted)).filter(({ name }) =>
    changeableFields.includes(name.split('.')[0] ?? ''),
  );
  const hidden = lacksPayloads ? [notShown] : await hiddenChanges(job, target);
  return [describeChanges(shown), ...hidden].filter(Boolean).join(', ');
}

/**
 * Asks the tracker to compare hidden variables and headers, which only it can. If it refuses, they count as changed.
 */
async function hiddenChanges(job: Job, target: Target): Promise<string[]> {
  if ([...secretsOf(job).values()].every((value) => value === hiddenValue || isBareReference(value))) return [];
  const { node_group = '', task_id = '' } = job;
  try {
    const { changed_values: paths } = await target.call('ScheduleService/CompareSchedule', {
      node_group,
      task_id,
      job,
    });
    return paths.map((path) => `the value of ${path}`);
  } catch (error) {
    if (error instanceof LtsError && error.reason === 'NOT_PERMITTED') return [notShown];
    throw error;
  }
}

/** Encodes and decodes a job, so that it has all fields, as on a server. */
function decoded(job: Job): Job__Output {
  const { requestSerialize: encode, requestDeserialize: decode } = contract.JobService.service.SubmitJob;
  return decode(encode({ job })).job as Job__Output;
}
