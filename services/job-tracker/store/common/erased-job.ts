/*
 * The job of an erased run: a mark, a short hash of its data, and the fields that periods, followers and plans read.
 * The mark is a field that no release knows, so no caller can send it.
 */
import { createHash } from 'node:crypto';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { JobFieldName } from '../../../../shared/job/job-field.ts';
import { fieldsWhere } from '../../../../shared/job/job-fields.ts';

/** The tag of field 999 with 32 bits. */
const mark = Buffer.from([0xbd, 0x3e]);

/** The fields that stay whole. A new field is erased unless it is listed. */
const keptFields: readonly JobFieldName[] = [
  ...(['task_id', 'node_group', 'type', 'instance_id', 'need_feedback', 'submit_node_group'] as const),
  ...(['parent', 'root_run', 'repeats', 'rerun', 'followers', 'follows_all', 'pin', 'sample'] as const),
  ...(['trigger_time', 'nominal_time', 'data_period', 'priority', 'max_retry_times', 'on_worker_loss'] as const),
  ...fieldsWhere(({ kind }) => kind === 'timetable'),
];

export function isErasedJob(bytes: Buffer): boolean {
  return bytes[0] === mark[0] && bytes[1] === mark[1];
}

/** Returns four bytes that follow from the payload and the parameters, and outlast their erasure. */
export function dataHashOf(bytes: Buffer): Buffer {
  if (isErasedJob(bytes)) return bytes.subarray(2, 6);
  const { payload, ext_params: params } = decodeJob(bytes);
  const sorted = Object.entries(params).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return createHash('sha256').update(JSON.stringify(sorted)).update(Buffer.from(payload)).digest().subarray(0, 4);
}

/** A scheduled time that never ran has no job, and gets none. */
export function erasedJob(bytes: Buffer): Buffer {
  return bytes.length === 0 ? bytes : Buffer.concat([mark, dataHashOf(bytes), encodeJob(outlineOf(decodeJob(bytes)))]);
}

function outlineOf(job: Job__Output): Job {
  const { sharding, shard, wait, workflow } = job;
  const steps = (workflow?.steps ?? []).map((step) => ({
    ...step,
    job: step.job && outlineOf(step.job),
    after: step.after.map((edge) => ({ ...edge, conditions: [] })),
  }));
  return {
    ...Object.fromEntries(keptFields.map((name) => [name, job[name]])),
    ...(job.known_result !== undefined && { known_result: '' }),
    sharding: sharding && { ...sharding, parameters: sharding.parameters.map(() => '') },
    shard: shard && { ...shard, parameter: '' },
    wait: wait && { ...wait, text: '' },
    workflow: workflow && { ...workflow, steps },
  };
}
