import type { PlayedScheduler } from '../../services/embedded/test-scheduler.ts';
import type { TestScheduler } from '../../services/embedded/testing.ts';
import type { JobInput } from '../../services/job-client/index.ts';
import type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { requireAccepted } from '../../shared/grpc/submit-refusal.ts';
import { checkJob } from '../../shared/job/check-job.ts';

/** Submits a job as the relay of an outbox does, so that it is stored with settings which a new job cannot have. */
export async function submitKept(
  lts: TestScheduler,
  job: JobInput,
): Promise<{ instance_id: string; node_group: string }> {
  const { results } = await (lts as PlayedScheduler).call('JobService/SubmitJobs', {
    jobs: [checkJob(job)],
    no_fail_store: true,
  });
  await lts.settle();
  return { instance_id: requireAccepted<SubmitResult>(results[0] ?? {}).instance_id ?? '', node_group: job.node_group };
}
