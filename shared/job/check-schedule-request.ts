import type { ListSchedulesRequest } from '../grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { PreviewScheduleRequest } from '../grpc/generated/lts/v1/PreviewScheduleRequest.ts';
import type { TriggerOnNodeRequest } from '../grpc/generated/lts/v1/TriggerOnNodeRequest.ts';
import { groupCheck, instanceIdCheck, taskIdCheck } from './job-names.ts';
import { searchText } from './names/name-rule.ts';
import { scheduleChecks } from './check-schedule.ts';
import {
  checkFields,
  type FieldCheck,
  flag,
  matching,
  oneOf,
  params,
  payload,
  refuse,
  requestTime,
  type Values,
  whole,
  shortText,
  texts,
} from './field-checks.ts';
import type { BackfillScheduleRequest } from '../grpc/generated/lts/v1/BackfillScheduleRequest.ts';

/** Identifies a schedule by its group and task. */
export interface ScheduleName {
  node_group: string;
  task_id: string;
}

const nameFields = { node_group: groupCheck, task_id: taskIdCheck };
const { cron_dialect, time_zone, dst_gap, dst_overlap, calendar } = scheduleChecks;

const triggerFields: Record<Exclude<keyof TriggerOnNodeRequest, '_payload'>, FieldCheck> = {
  ...nameFields,
  node_id: matching(/^[^\0]{1,128}$/, 'give the node id of a worker', false),
  instance_id: instanceIdCheck,
  ext_params: params,
  payload,
  scheduled_time: requestTime,
  unless_run_after: requestTime,
  sample: flag,
  whole_period: flag,
};

const previewFields = {
  cron_expression: matching(
    /^[\x20-\x7e]{1,256}$/,
    'give a cron expression of at most 256 printable ASCII characters',
    false,
  ),
  cron_dialect,
  time_zone,
  dst_gap,
  dst_overlap,
  calendar,
  from: requestTime,
  count: whole(0, 1_000, ' (0 is 10)'),
} as Record<keyof PreviewScheduleRequest, FieldCheck>;

const listFields: Record<keyof ListSchedulesRequest, FieldCheck> = {
  node_group: (value, field) => (value === '' ? value : groupCheck(value, field)),
  node_groups: texts(1_000),
  state: oneOf(['ACTIVE', 'SUSPENDED', 'DELETED'], 'SCHEDULE_STATE_'),
  page_size: whole(0, 2 ** 31 - 1, ' (0 is 100)'),
  page_token: (value, field) =>
    typeof value === 'string' ? value : refuse(field, value, 'give next_page_token of the page before'),
  with_jobs: flag,
  text: searchText,
  by_next_time: flag,
  overdue: flag,
  failing: flag,
  follower: (value, field) => (value === '' ? value : taskIdCheck(value, field)),
};

/*
 * Checks of the requests of ScheduleService, which normalise the values for encoding. Each check throws
 * INVALID_ARGUMENT with the field, its value and the rule.
 */

export function checkScheduleName(request: unknown): ScheduleName {
  return named(checked(request, nameFields));
}

export function checkTrigger(
  request: unknown,
): ScheduleName & TriggerOnNodeRequest & { dry_run?: boolean; period?: string } {
  return named(checked(request, { ...triggerFields, dry_run: flag, period: shortText }));
}

export function checkBackfill(request: unknown): ScheduleName & BackfillScheduleRequest {
  const range = {
    period: shortText,
    time_from: requestTime,
    time_before: requestTime,
    at_once: whole(0, 1_000, ' (0 is 1)'),
  };
  return named(checked(request, { ...nameFields, ...range, instance_id: instanceIdCheck, again: flag, dry_run: flag }));
}

export function checkPreview(request: unknown): PreviewScheduleRequest {
  const values: PreviewScheduleRequest = checked(request, previewFields);
  if (values.cron_expression === undefined) refuse('cron_expression', undefined, 'it is required');
  return values;
}

export function checkScheduleList(request: unknown): ListSchedulesRequest {
  return checked(request, listFields);
}

function checked(request: unknown, fields: Record<string, FieldCheck>): Values {
  if (typeof request !== 'object' || request === null || Array.isArray(request))
    return refuse('the request', request, 'give an object');
  return checkFields(request as Values, fields, '');
}

function named(values: Values): ScheduleName {
  if (values['task_id'] === undefined) refuse('task_id', undefined, 'it is required');
  if (values['node_group'] === undefined) refuse('node_group', undefined, 'it is required');
  return values as unknown as ScheduleName;
}
