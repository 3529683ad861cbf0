import type { JobInput } from '../job/new-job.ts';

/** Name of the input in which the job of a handler gets its `Failure` or `Cancellation` as JSON. */
export const failureInput = 'lts.failure';

/** Suffixes that make the type of an announced handler from the type that it handles. */
export const failedSuffix = '.failed';
export const cancelledSuffix = '.cancelled';

/** Start of the task id of a cancel handler's job. The id of the cancelled run follows. */
export const cleanUpPrefix = 'cancel:';

export function isHandlerType(type: string): boolean {
  return type.endsWith(failedSuffix) || type.endsWith(cancelledSuffix);
}

/** A run that has failed for good. */
export interface Failure {
  instance_id: string;
  task_id: string;
  type: string;
  state: 'FAILED' | 'LOST';
  /** Number of the last attempt. 0 if the run never began. */
  attempt: number;
  /** The error of the last attempt. */
  message: string;
  /** Scheduled time of a run of a schedule, in milliseconds since 1970 UTC. Otherwise 0. */
  scheduled_time: number;
  /** The last checkpoint as it was saved, which is JSON for `save`. Missing or empty if there is none. */
  checkpoint?: string;
  /** The signals of the run, by name. */
  signals?: Record<string, string>;
  /** The results of the durable steps that had succeeded, by name. */
  steps: Record<string, unknown>;
  /** Succeeded steps that `steps` lacks, because it holds about 1 MiB, the smallest results first. At most 1,000 names. */
  omitted_steps?: string[];
  /** What the handler states in `undoes`. */
  undoes?: boolean;
}

/** A run that had begun, and was cancelled or replaced. */
export interface Cancellation extends Omit<Failure, 'state' | 'undoes'> {
  state: 'CANCELLED' | 'REPLACED';
}

/** Declares the job that follows each run which ends FAILED or LOST. */
export interface NewFailureHandler extends Pick<JobInput, 'max_retry_times' | 'retry_policy'> {
  node_group: string;
  /** Type of the failed jobs, or * for all types without a handler of their own. */
  type: string;
  /** Type of the job that is started, in the same group. */
  handler_type: string;
  /** Whether that job takes back work of the failed run, so that a retry that keeps work needs `force`. If it is unset, such a retry needs `nothing_undone`. */
  undoes?: boolean;
}

/** Returns the id of the run that a job with this task id handles. Undefined if it is no handler's job. */
export function handledRunOf(taskId: string): string | undefined {
  return /^(?:failure|cancel):([\da-f-]{36})$/.exec(taskId)?.[1];
}
