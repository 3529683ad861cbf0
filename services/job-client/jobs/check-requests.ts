import type { GetInstanceRequest } from '../../../shared/grpc/generated/lts/v1/GetInstanceRequest.ts';
import type { CancelJobsRequest } from '../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import type { InstanceState } from '../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import type { ListInstancesRequest } from '../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { RetryJobsRequest } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { groupCheck, instanceIdCheck, requestIdCheck, taskIdCheck } from '../../../shared/job/job-names.ts';
import {
  checkFields,
  type FieldCheck,
  flag,
  matching,
  milliseconds,
  oneOf,
  payload,
  refuse,
  shortText,
  texts,
  time,
  type Values,
  whole,
} from '../../../shared/job/field-checks.ts';
import { failureStates, finalStates, runStates } from '../../../shared/job/run-states.ts';
import type { EnumName } from '../../../shared/job/new-job.ts';
import type { EraseJobsRequest } from '../../../shared/grpc/generated/lts/v1/EraseJobsRequest.ts';
import { listOf as listCheck } from '../../../shared/job/field-checks.ts';
import { nameCheck, searchText } from '../../../shared/job/names/name-rule.ts';
import type { Duration } from '../../../shared/job/new-fields.ts';
import type { Moment } from '../../../shared/time/given-time.ts';

type FinalName = (typeof finalStates)[number];
type StateName = (typeof runStates)[number];

/** Identifies a run: by its `instance_id`, or by `node_group` with its `request_id` or as the newest run of a `task_id`. */
export interface JobName {
  instance_id?: string | undefined;
  request_id?: string | undefined;
  task_id?: string | undefined;
  /** Group of the job. With an `instance_id` it is optional, but finds the run in a single call. */
  node_group?: string | undefined;
}

/** Filter and page of `list`. A run must match every field that is set. */
export interface JobFilter extends Omit<
  ListInstancesRequest,
  'states' | 'time_from' | 'time_before' | 'failure_state' | 'min_duration'
> {
  /** Lists only failed runs whose failure has this state. */
  failure_state?: EnumName<'FAILURE_STATE', (typeof failureStates)[number]>;
  /** Lists only runs whose last attempt has run for at least this long: milliseconds, or a duration such as "5m". */
  min_duration?: Duration;
  states?: EnumName<'INSTANCE_STATE', StateName>[];
  /**
   * Start of the time range, inclusive: milliseconds since 1970 UTC, or a Date. Ended runs are compared by their end,
   * live ones by their due time.
   */
  time_from?: number | Moment;
  /** End of the time range, exclusive. */
  time_before?: number | Moment;
}

/** Selects ended jobs to run again: one by its `instance_id`, or all that match the filter. */
export interface JobRetry
  extends
    Omit<
      RetryJobsRequest,
      'states' | 'ended_from' | 'ended_before' | 'payload' | 'with_repaired' | 'failure_state' | 'min_duration'
    >,
    Pick<JobFilter, 'time_from' | 'time_before' | 'failure_state' | 'min_duration'> {
  node_group: string;
  /** Final states of the jobs. Default FAILED and LOST. Required if there is neither an id nor another filter. */
  states?: EnumName<'INSTANCE_STATE', FinalName>[];
  /** The same as `time_from`, under its name in `erase`. */
  ended_from?: number | Moment;
  /** The same as `time_before`. */
  ended_before?: number | Moment;
  /** New payload for the jobs: bytes, or a string that is sent as UTF-8. */
  payload?: Uint8Array | string;
}

/** Selects live jobs of one group to cancel, by the filter of `list`. It needs a field beside `node_group` and `task_id`. */
export interface JobCancel extends Omit<
  JobFilter,
  'node_groups' | 'cause' | 'failure_state' | 'page_size' | 'page_token' | 'with_jobs' | 'with_steps' | 'by_arrival'
> {
  node_group: string;
  /** Starts no `onCancel` and no `onFailure` for the cancelled runs. */
  skip_handlers?: boolean | undefined;
}

/** Names the run or the task to cancel. */
export type RunCancel = (JobName & Pick<JobCancel, 'skip_handlers'>) | string;

/** A retry, in which an `instance_id` needs no group. */
export type RunRetry = JobRetry | (Partial<JobRetry> & { instance_id: string });

/** Selects ended runs to erase: one by its `instance_id`, or those of a `node_group` that match the filter. */
export interface RunErasure extends Omit<EraseJobsRequest, 'states' | 'ended_from' | 'ended_before'> {
  /** Final states of the runs. Default: all. */
  states?: EnumName<'INSTANCE_STATE', FinalName>[];
  /** Earliest end, inclusive: milliseconds since 1970 UTC, or a Date. */
  ended_from?: number | Moment;
  /** Latest end, exclusive. */
  ended_before?: number | Moment;
}

function listOf(names: readonly string[]): FieldCheck {
  const state = oneOf(names, 'INSTANCE_STATE_');
  return (value, field) =>
    Array.isArray(value)
      ? value.map((name, i) => state(name, `${field}[${i}]`) as InstanceState)
      : refuse(field, value, 'give a list of states');
}

const pageToken = matching(/^[^\0]{0,2000}$/, 'give next_page_token of the page before', true);
const pageSize = whole(0, 2 ** 31 - 1, '');

const nameFields = {
  instance_id: instanceIdCheck,
  request_id: requestIdCheck,
  task_id: taskIdCheck,
  node_group: groupCheck,
};
// Checks of the filter's fields. A new field of the contract does not compile until it is listed.
const filterFields: Record<keyof ListInstancesRequest, FieldCheck> = {
  node_group: groupCheck,
  task_id: taskIdCheck,
  type: shortText,
  task_tracker: shortText,
  states: listOf(runStates),
  time_from: time,
  time_before: time,
  page_size: pageSize,
  page_token: pageToken,
  with_jobs: flag,
  parent: instanceIdCheck,
  with_parts: flag,
  node_groups: texts(1_000),
  cause: shortText,
  text: searchText,
  in_payloads: flag,
  by_arrival: flag,
  not_in_output: flag,
  with_steps: flag,
  limit_key: searchText,
  failure_state: oneOf(failureStates, 'FAILURE_STATE_'),
  in_backoff: flag,
  min_duration: milliseconds,
};
/** The fields of a list's filter that retry and cancel share. */
const sharedNames = [
  'task_id',
  'type',
  'task_tracker',
  'time_from',
  'time_before',
  'limit_key',
  'text',
  'in_payloads',
  'not_in_output',
  'min_duration',
] as const;
const cancelNames = [...sharedNames, 'node_group', 'states', 'in_backoff', 'parent', 'with_parts'] as const;
const filterChecks = <Name extends keyof JobFilter>(names: readonly Name[]): Record<Name, FieldCheck> =>
  Object.fromEntries(names.map((name) => [name, filterFields[name]])) as Record<Name, FieldCheck>;
const cancelFields = { ...filterChecks(cancelNames), skip_handlers: flag };
const stepNames = texts(1_000);
const eraseFields: Record<keyof EraseJobsRequest, FieldCheck> = {
  node_group: groupCheck,
  instance_id: instanceIdCheck,
  task_id: taskIdCheck,
  type: shortText,
  states: listOf(finalStates),
  ended_from: time,
  ended_before: time,
  page_size: pageSize,
  page_token: pageToken,
  dry_run: flag,
};
const retryFields: Record<Exclude<keyof RetryJobsRequest, '_payload' | 'with_repaired'>, FieldCheck> = {
  ...eraseFields,
  ...filterChecks([...sharedNames, 'cause', 'failure_state']),
  payload,
  only_failed: flag,
  from_start: flag,
  skip_repaired: flag,
  force: flag,
  nothing_undone: flag,
  sample: flag,
  whole_period: flag,
  from_steps: listCheck(nameCheck, 1_000),
  succeeded_steps: stepNames,
  skipped_steps: stepNames,
};

/*
 * Requests for jobs with values that serialise as they were meant. Each check throws INVALID_ARGUMENT with the field, its
 * value and the rule.
 */

/** A run: its id, its name, the result of its submit, or the run itself. For an ignored duplicate, the run that has its task. */
export type RunName = JobName | string;

/**
 * Whether the request id names the run: alone, or beside a provisional id. Beside another name it may be a column of
 * the application's own record.
 */
export function isByRequestId(name: RunName): boolean {
  const { request_id, instance_id, task_id, outcome } = (name ?? {}) as Values;
  return Boolean(request_id) && (outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY' || !(instance_id || task_id));
}

export function checkJobName(given: RunName): GetInstanceRequest {
  const { instance_id: id, outcome, state, existing_instance_id: existing } = (given ?? {}) as Values;
  const { request_id, node_group } = (given ?? {}) as JobName;
  if (isByRequestId(given)) return checkRequest({ request_id, node_group: node_group ?? '' }, nameFields);
  const ofAnswer = outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED' ? existing : id;
  const name =
    typeof given === 'string' ? { instance_id: given } : (outcome ?? state) ? { instance_id: ofAnswer } : given;
  const checked: GetInstanceRequest = checkRequest(name, nameFields);
  if (!checked.instance_id && !(checked.task_id && checked.node_group))
    refuse('instance_id', checked.instance_id, 'give it, or task_id and node_group');
  return checked;
}

export function checkJobFilter(filter: JobFilter): ListInstancesRequest {
  return checkRequest(filter, filterFields);
}

/** Fields that select the jobs of a change. */
const selectorFields = [
  'instance_id',
  'task_id',
  'type',
  'states',
  'task_tracker',
  'ended_from',
  'ended_before',
  'cause',
  'time_from',
  'time_before',
  'limit_key',
  'text',
  'min_duration',
  'failure_state',
  'in_backoff',
  'parent',
] as const;

export function checkJobRetry(retry: RunRetry): RetryJobsRequest {
  refuseEmptySelectors(retry, 'run again');
  const { time_from: from, time_before: before, ...fields } = checkRequest(retry, retryFields);
  if ((from ?? before) !== undefined && (fields['ended_from'] ?? fields['ended_before']) !== undefined)
    refuse('time_from', from, 'give time_from and time_before, or ended_from and ended_before, not both kinds');
  const request = {
    ...(from !== undefined && { ended_from: from }),
    ...(before !== undefined && { ended_before: before }),
    ...fields,
  } as RetryJobsRequest;
  // On the wire, false is the same as unset, which means true for both.
  if (request.only_failed === false && !(request.from_steps ?? request.succeeded_steps ?? request.skipped_steps))
    request.from_start ??= true;
  if (request.skip_repaired === false) request.with_repaired = true;
  return request;
}

/** Whether a cancel has a filter. A record with other fields, such as a job, names its task as a whole. */
export function isCancelFilter(request: RunCancel | JobCancel): request is JobCancel {
  const fields = Object.keys(typeof request === 'string' ? {} : (request ?? {})).filter(
    (field) => field !== 'skip_handlers',
  );
  if (fields.includes('instance_id') || fields.includes('request_id')) return false;
  if (fields.includes('task_id') && fields.some((field) => !(field in filterFields))) return false;
  return fields.some((field) => !(field in nameFields));
}

export function checkJobCancel(filter: JobCancel): CancelJobsRequest {
  refuseEmptySelectors(filter, 'cancel');
  const checked = checkRequest(filter, cancelFields);
  groupCheck(checked['node_group'] ?? '', 'node_group');
  if (!selectorFields.some((field) => checked[field]))
    refuse('the filter', 'without a condition', 'say which jobs, such as by states, type or limit_key');
  const { time_from: from = 0, time_before: before = 0, ...fields } = checked;
  return { ...fields, due_from: from, due_before: before } as CancelJobsRequest;
}

export function checkErasure(erasure: RunErasure): EraseJobsRequest {
  refuseEmptySelectors(erasure, 'erase');
  return checkRequest(erasure, eraseFields);
}

/** An empty value must not select all jobs of the group. */
function refuseEmptySelectors(request: object, action: string): void {
  for (const field of selectorFields) {
    const value: unknown = (request as Values | undefined)?.[field];
    const isEmpty =
      value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0);
    if (isEmpty && Object.hasOwn(request ?? {}, field))
      refuse(field, value, `give a value, or leave the field out to ${action} whatever else fits`);
  }
}

export function checkRequest(request: unknown, fields: Record<string, FieldCheck>): Values {
  if (typeof request !== 'object' || request === null || Array.isArray(request))
    return refuse('the request', request, 'give an object');
  return checkFields(request as Values, fields, '');
}
