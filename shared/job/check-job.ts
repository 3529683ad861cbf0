import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.js';
import type { RetryPolicy } from '../grpc/generated/lts/v1/RetryPolicy.js';
import { isId } from '../ids.js';
import { planOf } from '../schedule/schedule-plan.js';
import { builtInFields, checkBuiltIn, withBuiltInType } from './built-in-jobs.js';
import { checkHeaders } from './check-headers.js';
import { checkPlacement, placementFields } from './check-placement.js';
import { isSchedule, scheduleFields } from './check-schedule.js';
import {
  checkFields,
  delays,
  type FieldCheck,
  flag,
  formed,
  message,
  milliseconds,
  oneOf,
  params,
  payload,
  refuse,
  refuseSeconds,
  shortText,
  time,
  type Values,
  whole,
} from './field-checks.js';
import { checkSharding, shardingFields } from './sharding.js';
import { checkWorkflow } from '../workflow/check-workflow.js';
import { workflowFields } from '../workflow/workflow-fields.js';

const int32 = 2 ** 31;
export const taskIdForm = /^[A-Za-z0-9._:/@+=,-](?:[A-Za-z0-9._:/@+=, -]{0,126}[A-Za-z0-9._:/@+=,-])?$/;
export const groupForm = /^[A-Za-z0-9._:-]{1,64}$/;
const laws = ['FIXED', 'EXPONENTIAL', 'LIST'];
const losses = ['REQUEUE', 'FAIL'];

const retryFields: Record<string, FieldCheck> = {
  law: oneOf(laws, 'RETRY_LAW_'),
  delay: milliseconds,
  max_delay: milliseconds,
  delays,
};

function retryPolicy(value: unknown, field: string): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return refuse(field, value, 'give an object');
  const policy = checkFields(value as Values, retryFields, `${field}.`) as RetryPolicy;
  if (policy.law === 'RETRY_LAW_LIST' && (policy.delays ?? []).length === 0)
    refuse(`${field}.delays`, policy.delays, 'the law LIST needs 1 to 100 delays');
  return policy;
}

const groupRule = 'give 1 to 64 of the characters A-Z a-z 0-9 . _ : -';

export const taskIdCheck = formed(
  taskIdForm,
  'give 1 to 128 of the characters A-Z a-z 0-9 . _ : / @ + = , - and space inside',
  false,
);
export const groupCheck = formed(groupForm, groupRule, false);

export function instanceIdCheck(value: unknown, field: string): unknown {
  return typeof value === 'string' && (value === '' || isId(value))
    ? value
    : refuse(field, value, 'give a UUIDv7 in lower case, or leave it out');
}

const fields: Record<string, FieldCheck> = {
  task_id: taskIdCheck,
  node_group: groupCheck,
  type: shortText,
  payload,
  content_type: shortText,
  ext_params: params,
  priority: whole(-int32, int32 - 1, ''),
  trigger_time: time,
  max_retry_times: whole(0, 1_000, ''),
  retry_policy: retryPolicy,
  need_feedback: flag,
  submit_node_group: formed(groupForm, groupRule, true),
  replace_on_exist: flag,
  execution_timeout: milliseconds,
  on_worker_loss: oneOf(losses, 'ON_WORKER_LOSS_'),
  max_lost: whole(1, 1_000, ''),
  instance_id: instanceIdCheck,
  repeats: instanceIdCheck,
  ...scheduleFields,
  ...placementFields,
  ...shardingFields,
  parent: message({
    instance_id: instanceIdCheck,
    fencing_token: whole(0, Number.MAX_SAFE_INTEGER, ''),
    repeats: instanceIdCheck,
    step: flag,
    added_by: instanceIdCheck,
  }),
  root_run: message({ task_id: taskIdCheck, scheduled_time: time, scheduled: flag }),
  ...builtInFields,
};
Object.assign(fields, workflowFields(fields, finishJobOfStep));

/** The names of all fields of a job. */
export const jobFieldNames: readonly string[] = Object.keys(fields);

/** Fields that a change of a schedule may name. */
export const changeableFields: readonly string[] = jobFieldNames.filter(
  (name) => !['task_id', 'node_group', 'instance_id', 'replace_on_exist'].includes(name),
);

/** Checks some fields of a job, each by itself. Throws INVALID_ARGUMENT. */
export function checkJobFields(values: unknown): Job {
  if (typeof values !== 'object' || values === null || Array.isArray(values))
    return refuse('the job', values, 'give an object');
  const checked = checkFields(values as Values, fields, '') as Job;
  refuseTimesInSeconds(checked);
  checkHeaders(checked);
  return checked;
}

/**
 * The job with values that serialise as they were meant; the tracker checks them again. Throws INVALID_ARGUMENT with the field, its value and the rule, CRON_INVALID for a cron expression.
 * `submitNodeGroup`: receives the result when the job needs feedback and names no group.
 */
export function checkJob(job: unknown, submitNodeGroup = ''): Job {
  if (typeof job !== 'object' || job === null || Array.isArray(job)) return refuse('the job', job, 'give an object');
  const checked = checkFields(job as Values, fields, '') as Job;
  if (checked.task_id === undefined) refuse('task_id', undefined, 'it is required');
  if (checked.node_group === undefined) refuse('node_group', undefined, 'it is required');
  refuseTimesInSeconds(checked);
  checkHeaders(checked);
  if (checked.need_feedback && !checked.submit_node_group && submitNodeGroup !== '')
    checked.submit_node_group = submitNodeGroup;
  withBuiltInType(checked);
  checkTogether(checked);
  return checked;
}

/** A step can be all that a job can be, except a schedule. */
function finishJobOfStep(job: Job): void {
  withBuiltInType(job);
  checkWork(job);
}

/** Refuses times in seconds. Jobs accepted by earlier releases are exempt: they ran at once, and still do. */
export function refuseTimesInSeconds(job: Job | Job__Output): void {
  refuseSeconds('trigger_time', job.trigger_time);
  refuseSeconds('start_time', job.start_time);
  refuseSeconds('end_time', job.end_time);
}

/**
 * Checks a decoded job. Its fields are known and missing ones are valid except for the names, so nothing is copied:
 * this runs for every job.
 */
export function checkDecodedJob(job: Job__Output): void {
  const values = job as unknown as Values;
  for (const field of Object.keys(values)) {
    const value = values[field];
    if (value !== undefined && value !== null) fields[field]?.(value, field);
  }
  if (job.task_id === '') taskIdCheck('', 'task_id');
  if (job.node_group === '') groupCheck('', 'node_group');
  checkTogether(job);
}

function checkTogether(job: Job | Job__Output): void {
  if (job.need_feedback && !job.submit_node_group)
    refuse(
      'submit_node_group',
      job.submit_node_group ?? undefined,
      'name the JobClient group that receives the result',
    );
  checkWork(job);
  checkPart(job);
  checkFollowers(job);
  planOf(job, 0);
}

/** What the job does, and where. */
function checkWork(job: Job | Job__Output): void {
  checkPlacement(job);
  checkSharding(job);
  checkBuiltIn(job);
  checkWorkflow(job);
}

/** A job that followed itself would run for ever. */
function checkFollowers(job: Job | Job__Output): void {
  const { task_id: taskId, followers = [], follows_all: all = [] } = job;
  if (followers.includes(taskId ?? '')) refuse('followers', taskId, 'a job cannot follow itself');
  if (all.includes(taskId ?? '')) refuse('follows_all', taskId, 'a job cannot follow itself');
  if (all.length > 0 && !isSchedule(job)) refuse('follows_all', all, 'only schedules can follow others');
}

/** A part runs once, and its result is for its run alone. */
function checkPart(job: Job | Job__Output): void {
  if (!job.parent) return;
  if (!job.parent.instance_id) refuse('parent.instance_id', job.parent.instance_id, 'give the id of the run');
  if (isSchedule(job)) refuse('parent', job.parent, 'a part runs once; leave the fields of schedules out');
  if (job.need_feedback) refuse('need_feedback', true, 'the result of a part is for its run');
}
