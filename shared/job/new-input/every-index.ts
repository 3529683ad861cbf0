/** The default of `every_index`. A stored broadcast without the field skips workers that leave, so new ones store it. */
import { withJobs } from '../../workflow/with-jobs.ts';
import type { AnyJob } from '../job-field.ts';

/** Whether a job is a broadcast that does not state `every_index`. */
export function lacksEveryIndex({ sharding }: AnyJob): boolean {
  return sharding?.broadcast === true && typeof sharding.every_index !== 'boolean';
}

/**
 * Returns the job with `every_index` in each new broadcast, also among its steps. Returns the same object if it has none.
 * An at-most-once broadcast has no default.
 *
 * @param stored the job that it replaces, whose broadcasts are not new
 */
export function withEveryIndex<T extends AnyJob>(job: T, stored?: AnyJob | null): T {
  const { sharding, workflow } = job;
  if (lacksEveryIndex(job)) {
    const stays = job.on_worker_loss === 'ON_WORKER_LOSS_FAIL' || (stored && lacksEveryIndex(stored));
    return stays ? job : { ...job, sharding: { ...sharding, every_index: true } };
  }
  if (!workflow) return job;
  const storedSteps = new Map(stored?.workflow?.steps?.map((step) => [step.name, step.job]));
  const filled = withJobs(workflow, (step, name) => withEveryIndex(step, storedSteps.get(name)));
  const isSame = filled.steps?.every((step, index) => step.job === workflow.steps?.[index]?.job);
  return isSame ? job : { ...job, workflow: filled };
}
