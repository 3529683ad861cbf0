import { roughDuration } from '../../../shared/time/duration.ts';
import type { ValuesOf } from '../../../shared/config/settings.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { runOptions } from '../options/common-options.ts';
import { shortName } from '../output/output.ts';
import type { Target } from '../target.ts';
import { UsageError } from '../usage-error.ts';

/** Selector of one run: its id, its request id, or a task for its newest run. */
export interface InstanceName {
  instance_id: string;
  task_id: string;
  node_group: string;
  request_id?: string;
}

/** Builds the selector from the command line. Throws UsageError if it selects nothing. */
export function instanceName(id: string | undefined, options: ValuesOf<typeof runOptions>): InstanceName {
  if (options.requestId !== undefined) {
    if (id !== undefined || options.group === undefined)
      throw new UsageError('--request-id needs --group, and no instance id');
    return { instance_id: '', task_id: '', node_group: options.group, request_id: options.requestId };
  }
  if (id === undefined && (options.taskId === undefined || options.group === undefined)) {
    throw new UsageError('name the job: its instance id, or --task-id and --group');
  }
  return { instance_id: id ?? '', task_id: options.taskId ?? '', node_group: options.group ?? '' };
}

/** Reads one instance. Throws INSTANCE_NOT_FOUND. */
export async function readInstance(
  target: Target,
  name: InstanceName & { wait?: number; with_parts?: boolean; with_links?: boolean; follow_submit?: boolean },
): Promise<Instance__Output> {
  const { instance } = await target.call('AdminService/GetInstance', name);
  if (instance === null)
    throw new LtsError('INSTANCE_NOT_FOUND', `the answer for ${name.instance_id || name.task_id} holds no instance`);
  return instance;
}

/**
 * Keeps only the identifying fields of the job, for JSON output of answers that have no others. Their defaults would
 * suggest an empty payload.
 */
export function withJobIdentityOnly(instance: Instance__Output): object {
  const { job } = instance;
  if (job === null) return instance;
  const { task_id, node_group, type, priority } = job;
  return { ...instance, job: { task_id, node_group, type, priority } };
}

const finalStates = [
  'INSTANCE_STATE_SUCCEEDED',
  'INSTANCE_STATE_FAILED',
  'INSTANCE_STATE_CANCELLED',
  'INSTANCE_STATE_REPLACED',
  'INSTANCE_STATE_LOST',
  'INSTANCE_STATE_MISSED',
  'INSTANCE_STATE_DISCARDED',
];

/** Whether the run is in a final state. */
export function hasEnded(instance: Instance__Output): boolean {
  return finalStates.includes(instance.state);
}

/** Returns the short name of the state, such as EXECUTING. */
export function stateOf(instance: Instance__Output): string {
  return shortName(instance.state, 'INSTANCE_STATE');
}

/**
 * Refuses an empty --state for commands that change all matching jobs, because it would mean every state. Throws
 * UsageError.
 */
export function refuseEmptyState({ all, state }: { all: boolean; state: readonly string[] | undefined }): void {
  if (!all && state?.length === 0)
    throw new UsageError('--state is empty; is a shell variable unset? For all jobs there is --all');
}

/** Reads the attempts of an instance, oldest first. */
export async function readAttempts(target: Target, id: string): Promise<Attempt__Output[]> {
  const { attempts } = await target.call('AdminService/ListAttempts', { instance_id: id });
  return attempts;
}

/** The data period of a run, with a mark if the run does not count for it. */
export function periodOf({ period, job }: Instance__Output): string {
  return job?.sample ? `${period} (sample)` : period;
}

/** Returns the state of a run's failure, such as "open". Empty if it has none. */
export function failureOf({ failure_state: state }: Pick<Instance__Output, 'failure_state'>): string {
  return state === undefined ? '' : shortName(state, 'FAILURE_STATE').toLowerCase();
}

/** Returns how long the last attempt of a run has taken, or has been running. Empty if the run has none. */
export function durationOf({ last_assigned_at: from, ended_at: until }: Instance__Output, now: number): string {
  return from === 0 ? '' : roughDuration(Math.max(0, (until || now) - from));
}
