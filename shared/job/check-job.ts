import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { planOf } from '../schedule/schedule-plan.ts';
import { withBuiltInType } from './built-in-jobs.ts';
import { checkHeaders } from './check-headers.ts';
import { isSchedule } from './check-schedule.ts';
import { checkWork } from './check-work.ts';
import { checkFields, type FieldCheck, refuse, refuseSeconds, type Values, withJsonPayload } from './field-checks.ts';
import { fieldsWhere, jobFieldRows } from './job-fields.ts';
import { groupCheck, taskIdCheck } from './job-names.ts';
import { checkPartName } from './names/name-rule.ts';
import { urgentPriority } from './limit-fields.ts';

const fields: Record<string, FieldCheck> = Object.fromEntries(
  jobFieldRows.flatMap(([name, { writer, check }]) => (writer === 'scheduler' ? [] : [[name, check]])),
);
/** A part has its name as task_id, which may have white space at its ends. */
const partFields: Record<string, FieldCheck> = { ...fields, task_id: (name) => (checkPartName(name), name) };
/** Fields that an error suggests in place of an unknown one. */
const suggestedFields = fieldsWhere(({ writer }) => writer === 'anyone');
const schedulerFields = fieldsWhere(({ writer }) => writer === 'scheduler');
const timeFields = fieldsWhere(({ form }) => form === 'time');

/** Checks some fields of a job, each by itself. Throws INVALID_ARGUMENT. */
export function checkJobFields(values: unknown): Job {
  if (typeof values !== 'object' || values === null || Array.isArray(values))
    return refuse('the job', values, 'give an object');
  const checked = checkFields(withJsonPayload(values as Values, ''), fields, '', suggestedFields) as Job;
  refuseTimesInSeconds(checked);
  checkHeaders(checked);
  return checked;
}

/**
 * Checks a job and returns it with values normalised for encoding; the tracker checks them again. Throws
 * INVALID_ARGUMENT with the field, its value and the rule, CRON_INVALID for a cron expression. `submitNodeGroup`:
 * receives the result when the job needs feedback and names no group.
 */
export function checkJob(job: unknown, submitNodeGroup = ''): Job {
  return checkJobBy((job as Job | undefined)?.parent ? partFields : fields, job, submitNodeGroup);
}

/** Like `checkJob`, for a part that does not have its `parent` yet. */
export function checkPartJob(part: object): Job {
  return checkJobBy(partFields, part, '');
}

function checkJobBy(checks: Record<string, FieldCheck>, job: unknown, submitNodeGroup: string): Job {
  if (typeof job !== 'object' || job === null || Array.isArray(job)) return refuse('the job', job, 'give an object');
  const checked = checkFields(withJsonPayload(job as Values, ''), checks, '', suggestedFields) as Job;
  if (checked.task_id === undefined) refuse('task_id', undefined, 'it is required');
  if (checked.node_group === undefined) refuse('node_group', undefined, 'it is required');
  refuseTimesInSeconds(checked);
  checkHeaders(checked);
  if (checked.need_feedback && !checked.submit_node_group && submitNodeGroup !== '')
    checked.submit_node_group = submitNodeGroup;
  if ((checked.trace_parent ?? checked.baggage) !== undefined && isSchedule(checked)) {
    delete checked.trace_parent;
    delete checked.trace_state;
    delete checked.baggage;
  }
  withBuiltInType(checked);
  checkConsistency(checked);
  return checked;
}

/** Refuses times in seconds. Jobs accepted by earlier releases are exempt: they ran at once, and still do. */
export function refuseTimesInSeconds(job: Job | Job__Output): void {
  for (const name of timeFields) refuseSeconds(name, job[name]);
}

/** Refuses fields that no caller may set, such as a result without a run. Throws INVALID_ARGUMENT. */
export function refuseSchedulerFields(job: Job__Output): void {
  for (const name of schedulerFields)
    if (job[name] !== undefined) refuse(name, job[name], 'only the scheduler sets it');
}

/**
 * Checks a decoded job. Its fields are known and missing ones are valid except for the names, so nothing is copied:
 * this runs for every job.
 */
export function checkDecodedJob(job: Job__Output): void {
  const values = job as unknown as Values;
  const checks = job.parent ? partFields : fields;
  for (const field of Object.keys(values)) {
    const value = values[field];
    if (value !== undefined && value !== null) checks[field]?.(value, field);
  }
  if (job.task_id === '' && needsTaskId(job))
    refuse('task_id', '', 'give a name: schedules, parts, replace_on_exist and ignore_on_exist need one');
  if (job.task_id === '') taskIdCheck('', 'task_id');
  if (job.node_group === '') groupCheck('', 'node_group');
  checkConsistency(job);
}

/** Whether a generated task id would defeat the job's purpose, such as by adding a schedule at each deployment. */
export function needsTaskId(job: Job__Output): boolean {
  return Boolean(job.parent) || job.replace_on_exist || job.ignore_on_exist || isSchedule(job);
}

function checkConsistency(job: Job | Job__Output): void {
  if (job.delay && job.trigger_time) refuse('delay', job.delay, 'the job has trigger_time; give only one');
  if (job.need_feedback && !job.submit_node_group)
    refuse(
      'submit_node_group',
      job.submit_node_group ?? undefined,
      'name the JobClient group that receives the result',
    );
  if (job.ignore_on_exist && job.replace_on_exist)
    refuse('ignore_on_exist', true, 'the job has replace_on_exist; give only one');
  if (job.max_debounce && (!job.replace_on_exist || job.parent || isSchedule(job)))
    refuse('max_debounce', job.max_debounce, 'it needs replace_on_exist, and a job that is no schedule and no part');
  if (job.passes_messages && !canPassMessages(job))
    refuse(
      'passes_messages',
      true,
      'it needs a job with a durable runner that is no schedule and no part, and has no shards',
    );
  if (job.suspended && !isSchedule(job)) refuse('suspended', true, 'only schedules can be suspended');
  if (job.limit_key && job.priority === urgentPriority)
    refuse(
      'priority',
      job.priority,
      'with a limit_key it is reserved for run-now, which passes limits; give a larger one',
    );
  checkWork(job);
  checkPart(job);
  checkFollowers(job);
  planOf(job, 0);
}

/** Checks the followers. A job that followed itself would run forever. */
function checkFollowers(job: Job | Job__Output): void {
  const { task_id: taskId, followers = [], follows_all: all = [] } = job;
  if (followers.includes(taskId ?? '')) refuse('followers', taskId, 'a job cannot follow itself');
  if (all.includes(taskId ?? '')) refuse('follows_all', taskId, 'a job cannot follow itself');
  if (all.length > 0 && !isSchedule(job)) refuse('follows_all', all, 'only schedules can follow others');
}

/** Checks a part, which runs once and returns its result only to its run. */
function checkPart(job: Job | Job__Output): void {
  if (!job.parent) return;
  if (!job.parent.instance_id) refuse('parent.instance_id', job.parent.instance_id, 'give the id of the run');
  if (isSchedule(job)) refuse('parent', job.parent, 'a part runs once; leave the fields of schedules out');
  if (job.request_id) refuse('request_id', job.request_id, 'a part is unique by its name; leave it out');
  if (job.delay) refuse('delay', job.delay, 'a part must be the same in each attempt; give trigger_time');
  if (job.need_feedback) refuse('need_feedback', true, 'the result of a part is for its run');
  if (job.limit_key && !job.parent.step)
    refuse('limit_key', job.limit_key, 'a part has no key; its run keeps the place of the key');
  if (job.workflow && !job.parent.step)
    refuse(
      'workflow',
      job.workflow,
      'only a part that is a job can be a workflow; give it to runParts with as_job: true',
    );
}

function canPassMessages(job: Job | Job__Output): boolean {
  return !(job.parent || job.sharding || job.type?.startsWith('lts.') || isSchedule(job));
}
