import { createHash } from 'node:crypto';
import { encodeJob } from '../grpc/codecs/job-codec.ts';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { fieldsWhere } from '../job/job-fields.ts';

/** The fields that determine the work of a part. */
export const contentFields: ReturnType<typeof fieldsWhere> = fieldsWhere(({ kind }) => kind === 'content');

/** Returns the hash by which tracker and worker recognize a part without a name. */
export function contentHashOf(job: Job__Output): string {
  const content = encodeJob(Object.fromEntries(contentFields.map((field) => [field, job[field]])));
  return createHash('sha1').update(content).digest('base64');
}
