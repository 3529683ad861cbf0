import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.js';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.js';

/** The other groups in which steps of a job run, also those of workflows in workflows. */
export function groupsOfSteps({ workflow }: Pick<Job, 'workflow'>): string[] {
  return (workflow?.steps ?? []).flatMap(({ job }) =>
    job ? [...(job.node_group ? [job.node_group] : []), ...groupsOfSteps(job)] : [],
  );
}

/** Whether the job or one of its steps has a payload or parameters. */
export function hasPayloads({ payload, ext_params: params, workflow }: Job): boolean {
  return (
    (payload?.length ?? 0) > 0 ||
    Object.keys(params ?? {}).length > 0 ||
    (workflow?.steps ?? []).some(({ job }) => job && hasPayloads(job))
  );
}

/** The job without its payload and parameters, and without those of its steps. */
export function withoutPayloads<T extends Job | Job__Output>(job: T): T {
  const { workflow } = job;
  return {
    ...job,
    payload: Buffer.alloc(0),
    ext_params: {},
    ...(workflow && { workflow: withJobs(workflow, withoutPayloads) }),
  };
}

/** The workflow with the job of each step replaced. */
export function withJobs(workflow: Workflow, change: (job: Job, name: string) => Job): Workflow {
  const steps = (workflow.steps ?? []).map((step) =>
    step.job ? { ...step, job: change(step.job, step.name ?? '') } : step,
  );
  return { ...workflow, steps };
}
