/** The calls by which `lts apply` without an owner learns and records what only the tracker can know. */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { DefinitionChange } from '../../../../shared/grpc/generated/lts/v1/DefinitionChange.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Target } from '../../target.ts';

const [maxJobs, maxBytes] = [1_000, 2 * 1024 * 1024];

/** Asks what applying jobs would do, or records that they are applied. A refused call becomes the refusal of its jobs. */
export async function callUnowned(
  jobs: readonly Job[],
  isDryRun: boolean,
  target: Target,
): Promise<Map<Job, DefinitionChange>> {
  const answers = new Map<Job, DefinitionChange>();
  for (const batch of batchesOf(jobs)) {
    const request = { node_group: batch[0]?.node_group ?? '', jobs: batch, unowned: true, dry_run: isDryRun };
    try {
      const { changes } = await target.call('ScheduleService/ApplyDefinitions', request);
      changes.forEach((change, i) => answers.set(batch[i] as Job, change));
    } catch (error) {
      if (!(error instanceof LtsError)) throw error;
      // A token that only reads may still see a plan.
      if (isDryRun && error.reason === 'NOT_PERMITTED') continue;
      for (const job of batch) answers.set(job, { refusal: `${error.reason}: ${error.message}` });
    }
  }
  return answers;
}

function batchesOf(jobs: readonly Job[]): Job[][] {
  const batches: Job[][] = [];
  const open = new Map<unknown, { jobs: Job[]; bytes: number }>();
  for (const job of jobs) {
    let batch = open.get(job.node_group);
    if (batch === undefined || batch.jobs.length >= maxJobs || batch.bytes >= maxBytes) {
      batch = { jobs: [], bytes: 0 };
      open.set(job.node_group, batch);
      batches.push(batch.jobs);
    }
    batch.jobs.push(job);
    batch.bytes += encodeJob(job).length;
  }
  return batches;
}
