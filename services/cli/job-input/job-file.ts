import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { isSchedule } from '../../../shared/job/check-schedule.js';
import { jobFromRecord, NoFileOfJobs } from './job-from-record.js';
import { recordsOf } from './job-records.js';
import { UsageError } from '../usage-error.js';

/** Bad lines that are named. */
const mostProblems = 20;
/** What one call may carry: well below 4 MiB. */
const mostJobs = 1_000;
const mostBytes = 3 * 1024 * 1024;

/** What is known of a file of jobs before the first one is sent. */
export interface CheckedFile {
  count: number;
  /** The first one that is a schedule. */
  schedule: Job | undefined;
}

/** Reads a file of jobs. Throws UsageError with the numbers of the bad lines, at most 20. */
export async function checkFile(path: string): Promise<CheckedFile> {
  const checked: CheckedFile = { count: 0, schedule: undefined };
  const problems: string[] = [];
  let more = 0;
  for await (const record of recordsOf(path)) {
    checked.count++;
    try {
      const job = jobFromRecord(record);
      if (isSchedule(job)) checked.schedule ??= job;
    } catch (error) {
      if (!(error instanceof UsageError) || error instanceof NoFileOfJobs) throw error;
      if (problems.length < mostProblems) problems.push(error.message);
      else more++;
    }
  }
  if (problems.length > 0) throw new UsageError([...problems, ...(more > 0 ? [`and ${more} more`] : [])].join('\n'));
  return checked;
}

/** Jobs of a file that one call may carry. */
export interface Batch {
  jobs: Job[];
  /** Where the first one begins. */
  place: string;
}

/** The jobs of a file, in batches that one call may carry. */
export async function* batchesOf(path: string): AsyncGenerator<Batch> {
  let batch: Batch = { jobs: [], place: '' };
  let bytes = 0;
  for await (const record of recordsOf(path)) {
    const job = jobFromRecord(record);
    const size =
      1_024 +
      ((job.payload as Uint8Array | undefined) ?? []).length +
      JSON.stringify([job.ext_params, job.script, job.web_call, job.grpc_call]).length;
    if (batch.jobs.length === mostJobs || (batch.jobs.length > 0 && bytes + size > mostBytes)) {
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
