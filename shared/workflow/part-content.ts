import { createHash } from 'node:crypto';
import { encodeJob } from '../grpc/codecs/job-codec.js';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.js';
import { fieldsWhere } from '../job/job-fields.js';

/** The fields that determine the work of a part. */
export const contentFields: ReturnType<typeof fieldsWhere> = fieldsWhere(({ kind }) => kind === 'content');

/** Returns the hash by which tracker and worker recognize a part without a name. */
export function contentHashOf(job: Job__Output): string {
  const content = encodeJob(Object.fromEntries(contentFields.map((field) => [field, job[field]])));
  return createHash('sha1').update(content).digest('base64');
}
