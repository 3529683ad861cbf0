/* The rules that a job can have from its type. */
import type { Job, Job__Output } from '../../grpc/generated/lts/v1/Job.ts';
import { withJobs } from '../../workflow/with-jobs.ts';
import type { RuleName } from './run-rules.ts';

/** Rules as fields of a job. Those that are not set are missing. */
export type JobRules = { [Name in RuleName]?: NonNullable<Job__Output[Name]> };

/** The handlers that a worker announces for a type. */
export interface TypeHandlers {
  onFailure?: { undoes?: boolean | undefined } | undefined;
  onCancel?: true | undefined;
  /** The retries of the type, which their jobs get if they are more than their own. */
  retries: Pick<JobRules, 'max_retry_times' | 'retry_policy'>;
}

/** All that a run gets from its type. */
export type DeclaredRules = JobRules & { handlers?: TypeHandlers };

/** Unsets the rules that are 0, also in steps. Releases up to 0.25.0 have written 0 for an unset rule. */
export function withoutZeroRules<T extends Job>({ max_retry_times, execution_timeout, ...job }: T): T {
  return {
    ...job,
    ...(max_retry_times && { max_retry_times }),
    ...(execution_timeout && { execution_timeout }),
    ...(job.workflow && { workflow: withJobs(job.workflow, withoutZeroRules) }),
  } as T;
}
