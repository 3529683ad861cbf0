import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { isSchedule } from '../../../shared/job/check-schedule.ts';
import { jobFromRecord, WrongFileError } from './job-from-record.ts';
import { recordsOf } from './job-records.ts';
import { UsageError } from '../usage-error.ts';

/** Maximum bad lines in the error. */
const maxProblems = 20;
/** Limits of one batch, well below the 4 MiB of a call. */
const maxBatchJobs = 1_000;
const maxBatchBytes = 3 * 1024 * 1024;

/** Form of a number that a spreadsheet has rounded, such as 4.91511E+12. */
const roundedForm = /^\d[.,]\d+E\+\d\d$/;

/** Summary of a job file, made before any job is sent. */
export interface CheckedFile {
  count: number;
  /** The first job that is a schedule. */
  schedule: Job | undefined;
}

/** Validates a file of jobs. Throws UsageError with the numbers of up to 20 bad lines. */
export async function checkFile(path: string): Promise<CheckedFile> {
  const checked: CheckedFile = { count: 0, schedule: undefined };
  const problems: string[] = [];
  let more = 0;
  for await (const record of recordsOf(path)) {
    checked.count++;
    try {
      const job = jobFromRecord(record);
      if (isSchedule(job)) checked.schedule ??= job;
      if (job.task_id && roundedForm.test(job.task_id))
        throw new UsageError(
          `${record.place}: the task id ${job.task_id} is a number that a spreadsheet has rounded, so different jobs would count as duplicates; format the column as text`,
        );
    } catch (error) {
      if (!(error instanceof UsageError) || error instanceof WrongFileError) throw error;
      if (problems.length < maxProblems) problems.push(error.message);
      else more++;
    }
  }
  if (problems.length > 0) throw new UsageError([...problems, ...(more > 0 ? [`and ${more} more`] : [])].join('\n'));
  return checked;
}

/** Jobs of a file that fit in one call. */
export interface Batch {
  jobs: Job[];
  /** Location of the first job, for messages. */
  place: string;
}

/** Yields the jobs of a file in batches that fit in one call. */
export async function* batchesOf(path: string): AsyncGenerator<Batch> {
  let batch: Batch = { jobs: [], place: '' };
  let bytes = 0;
  for await (const record of recordsOf(path)) {
    const job = jobFromRecord(record);
    const size =
      1_024 +
      ((job.payload as Uint8Array | undefined) ?? []).length +
      JSON.stringify([job.ext_params, job.script, job.web_call, job.grpc_call, job.wait]).length;
    if (batch.jobs.length === maxBatchJobs || (batch.jobs.length > 0 && bytes + size > maxBatchBytes)) {
      yield batch;
      batch = { jobs: [], place: '' };
      bytes = 0;
    }
    if (batch.jobs.length === 0) batch.place = record.place;
    batch.jobs.push(job);
    bytes += size;
  }
  if (batch.jobs.length > 0) yield batch;
}
