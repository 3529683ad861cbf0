import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { readGivenFields } from '../grpc/codecs/job-codec.ts';
import { checkHeaders } from './check-headers.ts';
import { checkDecodedJob, refuseTimesInSeconds } from './check-job.ts';
import { unreadableJob } from './unknown-field.ts';
import { refuseBrokenName, withValidText } from './names/valid-text.ts';

/**
 * Decodes a job and checks it against the limits of the contract. Throws INVALID_ARGUMENT with the field and its value.
 *
 * @param isStored whether the job was accepted before and comes from a FailStore
 */
export function readJob(bytes: Uint8Array, isStored = false): Job__Output {
  const job = decode(bytes);
  checkDecodedJob(job);
  if (isStored) return job;
  // A broken name is decoded with U+FFFD.
  if (`${job.task_id}${job.limit_key}${job.request_id ?? ''}`.includes('\ufffd'))
    withValidText(Buffer.from(bytes), refuseBrokenName);
  refuseTimesInSeconds(job);
  checkHeaders(job);
  return job;
}

function decode(bytes: Uint8Array): Job__Output {
  try {
    return readGivenFields(bytes);
  } catch (error) {
    throw unreadableJob(error);
  }
}
