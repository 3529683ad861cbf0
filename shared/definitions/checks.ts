/** Checks of declared definitions, which clients and trackers share. */
import { checkedEntry } from '../catalog/entries.ts';
import { entryNameCheck } from '../catalog/field-checks.ts';
import { kindNamed } from '../catalog/kinds.ts';
import type { FailureHandler__Output } from '../grpc/generated/lts/v1/FailureHandler.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { isSchedule } from '../job/check-schedule.ts';
import { type FieldCheck, refuse, whole } from '../job/field-checks.ts';

/** Maximum number of definitions of one kind that an owner has in a group. */
export const maxDefinitions = 1_000;

export const ownerCheck: FieldCheck = entryNameCheck;

/** The check of a revision. The contract also takes 0, with which an owner claims a group. */
export const revisionCheck = (min: 0 | 1): FieldCheck => whole(min, Number.MAX_SAFE_INTEGER, '');

/** Checks the jobs of one group, each of which is valid by itself. Throws INVALID_ARGUMENT. */
export function checkDeclaredJobs(nodeGroup: string, jobs: readonly Job[]): void {
  if (jobs.length > maxDefinitions)
    refuse(`the number of jobs in group ${nodeGroup}`, jobs.length, 'an owner can have at most 1,000');
  const tasks = new Set<string | undefined>();
  for (const job of jobs) {
    const { task_id: task, node_group: group } = job;
    if (group !== nodeGroup) refuse(`node_group of job ${task}`, group, `the request is for group ${nodeGroup}`);
    if (!isSchedule(job))
      refuse('task_id', task, 'this job is no schedule; give it cron_expression or repeat_interval, or submit it');
    refuseDelay(job);
    if (tasks.has(task)) refuse('task_id', task, `group ${nodeGroup} has it twice`);
    tasks.add(task);
  }
}

export function refuseDelay(job: Job): void {
  if (job.delay) refuse('delay', job.delay, 'it would move the schedule at each apply; give start_time');
}

/** Checks the failure handlers of one group, and returns them with all fields. Throws INVALID_ARGUMENT. */
export function checkedHandlers(nodeGroup: string, given: readonly object[]): FailureHandler__Output[] {
  if (given.length > maxDefinitions) refuse('the number of failure_handlers', given.length, 'at most 1,000');
  const types = new Set<string>();
  return given.map((each) => {
    const handler = checkedEntry(kindNamed('handler'), 'handler', { ...each }) as unknown as FailureHandler__Output;
    const { type, node_group: group } = handler;
    if (group !== nodeGroup)
      refuse(`node_group of the handler of ${type}`, group, `the request is for group ${nodeGroup}`);
    if (types.has(type)) refuse('type', type, `group ${nodeGroup} has two failure handlers for it`);
    types.add(type);
    return handler;
  });
}
