import { LtsError } from '../errors/lts-error.ts';
import { isEmptyValue } from '../grpc/empty-value.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { RetryPolicy } from '../grpc/generated/lts/v1/RetryPolicy.ts';
import { dataPeriodCheck } from '../calendar/data-period.ts';
import { inputsCheck, rerunCheck, workflowCheck } from '../workflow/workflow-fields.ts';
import { partStepName } from '../workflow/step-elsewhere.ts';
import { builtInFields, withBuiltInType } from './built-in-jobs.ts';
import { placementCheck } from './check-placement.ts';
import { scheduleChecks as schedule } from './check-schedule.ts';
import { secretsCheck } from './check-secrets.ts';
import { checkWork } from './check-work.ts';
import {
  delays,
  durationText,
  flag,
  fraction,
  listOf,
  matching,
  message,
  milliseconds,
  oneOf,
  params,
  payload,
  refuse,
  shortText,
  text,
  time,
  unconvertedText,
  type Values,
  whole,
  withJsonPayload,
} from './field-checks.ts';
import { hiddenValue } from './hidden-value.ts';
import {
  groupCheck,
  instanceIdCheck,
  limitKeyCheck,
  optionalGroupCheck,
  parentCheck,
  requestIdCheck,
  rootRunCheck,
  submissionIdCheck,
  taskIdCheck,
} from './job-names.ts';
import type { JobField, JobFieldName, JobFields } from './job-field.ts';
import { waitCheck } from './wait.ts';
import { shardCheck, shardingCheck } from './sharding.ts';
import { validBaggage, validTraceParent, validTraceState } from '../trace/trace-context.ts';
import { streamCheck } from '../stream/settings.ts';
import { olderSignalForm, olderStepForm, otherThan } from './names/older-names.ts';

const retryPolicyMembers = message({
  law: oneOf(['FIXED', 'EXPONENTIAL', 'LIST'], 'RETRY_LAW_'),
  delay: milliseconds,
  max_delay: milliseconds,
  delays,
  jitter: fraction,
});

export function retryPolicyCheck(value: unknown, field: string): unknown {
  const policy = retryPolicyMembers(value, field) as RetryPolicy;
  if (policy.law === 'RETRY_LAW_LIST' && (policy.delays ?? []).length === 0)
    refuse(`${field}.delays`, policy.delays, 'the law LIST needs 1 to 100 delays');
  return policy;
}

const titleCheck = matching(/^[^\p{Cc}\p{Zl}\p{Zp}]{1,200}$/u, 'give one line of at most 200 characters', true);

const int32 = 2 ** 31;
const wholePriority = whole(-int32, int32 - 1, '');

function priorityCheck(value: unknown, field: string): unknown {
  return wholePriority(typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value, field);
}

/** Maximum nesting depth of workflows. */
const maxWorkflowDepth = 8;

const unrestricted = { writer: 'anyone', names: null, hide: null } as const;
/** A field that a runner sees. */
const contentField = { ...unrestricted, kind: 'content', inShards: true, inSteps: 'own' } as const;
/** A field that decides how each attempt runs. */
const attemptField = { ...unrestricted, kind: 'policy', inShards: true, inSteps: 'own' } as const;
/** A field of the outermost job. */
const rootField = {
  ...unrestricted,
  kind: 'policy',
  inShards: false,
  inSteps: { refused: 'give it to the workflow' },
} as const;
const resultField = {
  ...rootField,
  inSteps: { refused: 'the result of a step is for its workflow; give it to the workflow' },
} as const;
const timetableField = {
  ...rootField,
  kind: 'timetable',
  inSteps: { refused: 'only the whole workflow can be a schedule' },
} as const;
/** A field that ties a job to other runs. */
const schedulerField = { ...rootField, writer: 'attempt', inSteps: { refused: 'only the scheduler sets it' } } as const;

/** A field that is converted or removed before the job is stored. */
const inputField = { ...rootField, kind: 'identity', form: 'text' } as const;

/** A member that decides which steps or shards begin, and when. */
export const flowMember = { capability: 'flow' } as const;
const laterFlowMember = { capability: 'flow2' } as const;
const archiveMember = { capability: 'archive-options' } as const;
const nameMember = { capability: 'names' } as const;
const allocationMember = { capability: 'allocation' } as const;

/** An older worker would take the proxy of a part for an ordinary workflow, and submit its job under another id. */
const newerStepNames = new RegExp(`^${partStepName.replace('.', '\\.')}$|${otherThan(olderStepForm).source}`, 's');

const withHiddenQuery = (url: string): string => url.replace(/([?#]).+/s, `$1${hiddenValue}`);

/** The fields of a job, in the order in which files have them. `job-field.ts` explains the columns. */
export const jobFields: JobFields = {
  task_id: {
    ...rootField,
    kind: 'identity',
    check: taskIdCheck,
    form: 'text',
    inSteps: { refused: 'name the step instead' },
  },
  original_task_id: { ...rootField, kind: 'identity', check: text(4_000), form: 'text' },
  node_group: {
    ...rootField,
    kind: 'identity',
    check: groupCheck,
    form: 'text',
    inSteps: 'own',
    names: (group) => ({ groups: [group] }),
  },
  title: { ...attemptField, check: titleCheck, form: 'text', inShards: false },
  description: { ...attemptField, check: text(4_000), form: 'text', inShards: false },
  type: { ...contentField, check: shortText, form: 'text' },
  payload: { ...contentField, check: payload, form: 'bytes', hide: () => Buffer.alloc(0) },
  payload_text: { ...inputField, check: unconvertedText, inSteps: 'own' },
  content_type: { ...contentField, check: shortText, form: 'text' },
  whole_payload: { ...attemptField, check: flag, form: 'flag' },
  ext_params: { ...contentField, check: params, form: 'params', inSteps: 'merged', hide: () => ({}) },
  priority: { ...attemptField, check: priorityCheck, form: 'number', inShards: false },
  trigger_time: {
    ...rootField,
    check: time,
    form: 'time',
    inSteps: { refused: 'a step begins after others; give the time to the workflow' },
  },
  delay: { ...inputField, check: durationText, inSteps: { refused: 'put a step with `wait` before this one' } },
  start_within: { ...attemptField, check: milliseconds, form: 'number', inShards: false },
  limit_key: { ...rootField, inSteps: 'own', check: limitKeyCheck, form: 'text' },
  max_retry_times: { ...attemptField, check: whole(0, 1_000, ''), form: 'number' },
  retry_policy: { ...attemptField, check: retryPolicyCheck, form: 'message' },
  need_feedback: { ...resultField, check: flag, form: 'flag' },
  submit_node_group: {
    ...resultField,
    check: optionalGroupCheck,
    form: 'text',
    names: (group, job) => ({ groups: job.need_feedback ? [group] : [] }),
  },
  replace_on_exist: { ...rootField, kind: 'identity', check: flag, form: 'flag' },
  ignore_on_exist: { ...rootField, kind: 'identity', check: flag, form: 'flag' },
  passes_messages: { ...rootField, kind: 'identity', check: flag, form: 'flag' },
  same_type_only: { ...rootField, kind: 'identity', check: flag, form: 'flag' },
  warn_other_type: { ...rootField, kind: 'identity', check: flag, form: 'flag' },
  max_debounce: { ...rootField, kind: 'identity', check: milliseconds, form: 'number' },
  suspended: { ...timetableField, kind: 'identity', check: flag, form: 'flag' },
  execution_timeout: { ...attemptField, check: milliseconds, form: 'number' },
  on_worker_loss: { ...attemptField, check: oneOf(['REQUEUE', 'FAIL'], 'ON_WORKER_LOSS_'), form: 'text' },
  max_lost: { ...attemptField, check: whole(1, 1_000, ''), form: 'number' },
  instance_id: { ...schedulerField, writer: 'anyone', kind: 'identity', check: submissionIdCheck, form: 'text' },
  request_id: { ...inputField, check: requestIdCheck },
  trace_parent: { ...rootField, kind: 'identity', check: validTraceParent, form: 'text' },
  trace_state: { ...rootField, kind: 'identity', check: validTraceState, form: 'text' },
  baggage: { ...rootField, kind: 'identity', check: validBaggage, form: 'text', hide: () => '' },
  repeats: { ...schedulerField, check: instanceIdCheck, form: 'text', names: (id) => ({ runs: [id] }) },
  cron_expression: { ...timetableField, check: schedule.cron_expression, form: 'text' },
  cron_dialect: { ...timetableField, check: schedule.cron_dialect, form: 'text' },
  time_zone: { ...timetableField, check: schedule.time_zone, form: 'text' },
  dst_gap: { ...timetableField, check: schedule.dst_gap, form: 'text' },
  dst_overlap: { ...timetableField, check: schedule.dst_overlap, form: 'text' },
  repeat_interval: { ...timetableField, check: milliseconds, form: 'number' },
  repeat_count: { ...timetableField, check: whole(-1, int32 - 1, ''), form: 'number' },
  repeat_mode: { ...timetableField, check: schedule.repeat_mode, form: 'text' },
  rely_on_prev_cycle: { ...timetableField, check: flag, form: 'flag' },
  misfire_policy: { ...timetableField, check: schedule.misfire_policy, form: 'message' },
  blocking_policy: { ...timetableField, check: schedule.blocking_policy, form: 'message' },
  start_time: { ...timetableField, check: time, form: 'time' },
  end_time: { ...timetableField, check: time, form: 'time' },
  daily_window: { ...timetableField, check: schedule.daily_window, form: 'message' },
  calendar: { ...timetableField, check: schedule.calendar, form: 'message' },
  data_period: {
    ...rootField,
    kind: 'content',
    check: dataPeriodCheck,
    form: 'message',
    capability: 'period',
  },
  placement: {
    ...attemptField,
    check: placementCheck,
    form: 'message',
    laterMembers: { resources: { capability: 'resources' } },
  },
  sharding: {
    ...contentField,
    check: shardingCheck,
    form: 'message',
    inShards: false,
    laterMembers: {
      max_parallel: flowMember,
      loads: allocationMember,
      every_index: { capability: 'every-index' },
      allocation: { ...allocationMember, values: ['SHARD_ALLOCATION_CUSTOM'] },
    },
  },
  stream: { ...attemptField, check: streamCheck, form: 'message', capability: 'stream' },
  shard: { ...schedulerField, kind: 'content', check: shardCheck, form: 'message' },
  parent: {
    ...schedulerField,
    check: parentCheck,
    form: 'message',
    // The owner of the group itself refuses an `instance_id` of another group, without reading the store.
    names: ({ repeats }) => ({ runs: repeats ? [repeats] : [] }),
  },
  root_run: { ...schedulerField, check: rootRunCheck, form: 'message' },
  nominal_time: { ...schedulerField, kind: 'identity', check: time, form: 'number' },
  sample: { ...schedulerField, kind: 'identity', check: flag, form: 'flag' },
  pin: {
    ...schedulerField,
    kind: 'identity',
    check: message({ node_id: shortText, process_id: shortText }),
    form: 'message',
  },
  known_result: { ...schedulerField, writer: 'scheduler', check: text(Number.POSITIVE_INFINITY), form: 'text' },
  secrets: { ...contentField, check: secretsCheck, form: 'json', capability: 'secrets' },
  script: {
    ...contentField,
    check: builtInFields.script,
    form: 'message',
    laterMembers: {
      archive_url: { capability: 'archive' },
      archive_headers: archiveMember,
      folder: { ...archiveMember, values: /^[^/]/ },
    },
    hide: (script) => ({
      ...script,
      ...(script.plain_variables?.length && {
        environment: {
          ...script.environment,
          ...Object.fromEntries(script.plain_variables.map((name) => [name, hiddenValue])),
        },
      }),
      ...(script.archive_url && { archive_url: withHiddenQuery(script.archive_url) }),
      ...(script.text && { text: hiddenValue }),
      ...(script.arguments && { arguments: script.arguments.map(() => hiddenValue) }),
    }),
  },
  web_call: {
    ...contentField,
    check: builtInFields.web_call,
    form: 'message',
    hide: (call) => ({ ...call, ...(call.url && { url: withHiddenQuery(call.url) }) }),
  },
  grpc_call: { ...contentField, check: builtInFields.grpc_call, form: 'message' },
  wait: {
    ...contentField,
    check: waitCheck,
    form: 'message',
    inShards: false,
    capability: 'wait',
    laterMembers: { signal: { ...nameMember, values: otherThan(olderSignalForm) } },
  },
  // The result of a failed script has its last output.
  inputs: { ...schedulerField, kind: 'content', check: inputsCheck, form: 'json', inShards: true, hide: () => ({}) },
  rerun: { ...schedulerField, writer: 'operator', check: rerunCheck, form: 'message' },
  followers: { ...rootField, check: listOf(taskIdCheck, 10), form: 'json' },
  follows_all: { ...rootField, check: listOf(taskIdCheck, 100), form: 'json' },
  workflow: {
    ...contentField,
    check: workflowCheck(stepJobCheck),
    form: 'json',
    inShards: false,
    laterMembers: {
      max_parallel: flowMember,
      'steps.for_each': flowMember,
      'steps.on_any_failure': flowMember,
      'steps.undoes': { capability: 'undoes', values: [true, false] },
      'steps.undone_steps': { capability: 'undone-steps' },
      total_timeout: laterFlowMember,
      'steps.name': { ...nameMember, values: newerStepNames },
      'steps.for_each.signal_suffix': laterFlowMember,
    },
  },
};

/** The rows with their names, for code that treats all fields alike. */
export const jobFieldRows = Object.entries(jobFields) as readonly (readonly [JobFieldName, JobField<unknown>])[];

/** The names of the fields whose rows pass a test. */
export function fieldsWhere(test: (row: JobField<unknown>) => boolean): JobFieldName[] {
  return jobFieldRows.flatMap(([name, row]) => (test(row) ? [name] : []));
}

/** The row of a name that a user gave. */
export function jobFieldNamed(name: string): JobField<unknown> | undefined {
  return Object.hasOwn(jobFields, name) ? (jobFields[name as JobFieldName] as JobField<unknown>) : undefined;
}

/** The names of the fields that a caller can give. */
export const jobFieldNames: readonly string[] = fieldsWhere(({ writer }) => writer !== 'scheduler');

/** Fields that an update of a schedule may name. */
export const changeableFields: readonly string[] = fieldsWhere(
  ({ writer, kind }) => writer !== 'scheduler' && kind !== 'identity',
);

/** Checks the job of a step, which can be any job except a schedule. */
export function stepJobCheck(value: unknown, field: string): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return refuse(field, value, 'give an object');
  if (field.split('.workflow').length > maxWorkflowDepth)
    refuse('workflow', value, `at most ${maxWorkflowDepth} workflows can be in each other`);
  const checked: Values = {};
  for (const [name, given] of Object.entries(withJsonPayload(value as Values, `${field}.`))) {
    if (given === null || given === undefined) continue;
    const { check, inSteps = { refused: 'there is no such field' } } = jobFieldNamed(name) ?? {};
    // A decoded job has all fields.
    if (typeof inSteps === 'object' && !isEmptyValue(given)) refuse(`${field}.${name}`, given, inSteps.refused);
    if (typeof inSteps === 'string' && given !== '') checked[name] = check?.(given, `${field}.${name}`);
  }
  if (checked.wait && checked.node_group)
    refuse(`${field}.node_group`, checked.node_group, 'a step waits in the group of its workflow; leave it out');
  withBuiltInType(checked as Job);
  try {
    checkWork(checked as Job);
  } catch (error) {
    // These checks name fields as if the job stood alone.
    if (!(error instanceof LtsError)) throw error;
    const path = error.field === undefined ? field : `${field}.${error.field}`;
    throw new LtsError(error.reason, `${error.message} (in ${field})`, { field: path });
  }
  return checked;
}
