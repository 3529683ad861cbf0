import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';

/** The workflow with the job of each step replaced. */
export function withJobs(workflow: Workflow, change: (job: Job, name: string) => Job): Workflow {
  const steps = (workflow.steps ?? []).map((step) =>
    step.job ? { ...step, job: change(step.job, step.name ?? '') } : step,
  );
  return { ...workflow, steps };
}
