import type { enForms } from '../texts/en-forms.ts';
import type { NotationName } from './notation.ts';
import { listAt, valueAt, type Values } from './values.ts';

/*
 * The fields of the forms and of the details of a job. Paths are those of job.proto. One that begins with _ is a mode,
 * which only a draft has: it decides which other fields apply.
 */

export type FieldName = keyof typeof enForms.fields;
export type Section = keyof typeof enForms.sections;

/** A test of the draft of a job or step. A step's job comes with its step. */
type Test = (draft: Values, step?: Values) => boolean;

export interface Field {
  /** Key of its texts. */
  name: FieldName;
  path: string;
  /**
   * - `names`: a list without empty entries; `texts`: a list in which they count
   * - `step`: one of the steps that a step follows
   */
  input:
    | NotationName
    | 'area'
    | 'code'
    | 'payload'
    | 'flag'
    | 'choice'
    | 'mode'
    | 'names'
    | 'texts'
    | 'pairs'
    | 'weekdays'
    | 'step';
  section: Section;
  /** Whether the cluster accepts the field. If not, it is neither shown nor sent, and the draft keeps its value. */
  applies?: Test;
  /** Whether the field has an effect. If not, it is shown only while it has a value. */
  matters?: Test;
  isRequired?: boolean;
  isWide?: boolean;
  /** Whether the choices are unset, true and false. */
  isBoolean?: boolean;
  /** The choice that an unset field means. */
  standard?: string;
}

type Row = [name: FieldName, input: Field['input'], more?: Partial<Field>];

function section(name: Section, applies: Test | undefined, rows: readonly Row[]): Field[] {
  return rows.map(([field, input, more = {}]) => ({
    name: field,
    path: field.replace(/^(step|edge|condition)\./, ''),
    input,
    section: name,
    ...more,
    applies: (draft, step) => applies?.(draft, step) !== false && more.applies?.(draft, step) !== false,
  }));
}

const is =
  (path: string, ...values: readonly unknown[]): Test =>
  (draft) =>
    values.includes(valueAt(draft, path));
const has =
  (path: string): Test =>
  (draft) =>
    Boolean(valueAt(draft, path));
const not =
  (test: Test): Test =>
  (draft, step) =>
    !test(draft, step);
const all =
  (...tests: readonly Test[]): Test =>
  (draft, step) =>
    tests.every((test) => test(draft, step));

const isRoot: Test = (_, step) => step === undefined;
const isWait = is('_kind', 'wait');
const isWorkflow = is('_kind', 'workflow');
const hasWorker = not(is('_kind', 'workflow', 'wait'));
const fires = (...ways: readonly string[]): Test => all(isRoot, not(isWait), is('_when', ...ways));
/** Whether a draft is that of a schedule. */
export const isRecurring = fires('cron', 'every', 'window');
const needsZone: Test = (job) =>
  fires('cron', 'window')(job) || job['_period'] !== 'none' || all(isRecurring, has('calendar.name'))(job);
const isRetried = has('max_retry_times');
const hasOwnPayload: Test = (job, step) => !isWait(job) && !step?.['input'] && !valueAt(step, 'for_each.step');
const firesAll = is('misfire_policy.action', 'MISFIRE_ACTION_FIRE_ALL');
const isList = is('retry_policy.law', 'RETRY_LAW_LIST');
const isSplit = is('_shards', 'split');
const hasLimit = is('blocking_policy.strategy', 'BLOCKING_STRATEGY_SERIAL', 'BLOCKING_STRATEGY_CONCURRENT');

const required = { isRequired: true };
const wide = { isWide: true };

export const jobTable: readonly Field[] = [
  ...section('work', undefined, [
    ['task_id', 'text', { ...required, applies: isRoot }],
    ['node_group', 'text', { applies: (job, step) => isRoot(job, step) || !isWait(job) }],
    ['_kind', 'mode'],
    ['type', 'text', { ...wide, applies: is('_kind', 'runner') }],
  ]),
  ...section('work', is('_kind', 'script'), [
    ['script.program', 'text', { ...required, ...wide }],
    ['script.text', 'code'],
    ['script.arguments', 'texts'],
    ['script.environment', 'pairs'],
  ]),
  ...section('work', is('_kind', 'web_call'), [
    ['web_call.url', 'text', { ...required, ...wide }],
    ['web_call.method', 'text'],
    ['web_call.expected_status', 'text'],
    ['web_call.headers', 'pairs'],
  ]),
  ...section('work', is('_kind', 'grpc_call'), [
    ['grpc_call.address', 'text', required],
    ['grpc_call.method', 'text', required],
    ['grpc_call.plain_text', 'flag'],
    ['grpc_call.metadata', 'pairs'],
  ]),
  ...section('work', is('_kind', 'script', 'web_call', 'grpc_call'), [['secrets', 'names']]),
  ...section('work', isWait, [
    ['_wait', 'mode'],
    ['wait.signal', 'text', { ...required, applies: is('_wait', 'signal') }],
    ['wait.timeout', 'duration'],
    ['wait.text', 'area', { matters: is('_wait', 'approval') }],
    ['wait.succeed_on_timeout', 'flag', { matters: not(is('_wait', 'pause')) }],
  ]),
  ...section('flow', isWorkflow, [
    ['workflow.on_failure', 'choice', { standard: 'FAILURE_ACTION_GO_ON' }],
    ['workflow.max_parallel', 'whole'],
    ['workflow.total_timeout', 'duration'],
  ]),
  ...section('input', undefined, [
    ['payload', 'payload', { matters: hasOwnPayload }],
    ['content_type', 'text', { ...wide, matters: has('payload') }],
    ['ext_params', 'pairs', { matters: not(isWait) }],
  ]),
  ...section('when', all(isRoot, not(isWait)), [
    ['_when', 'mode'],
    ['cron_expression', 'text', { ...required, applies: fires('cron') }],
    ['daily_window.from', 'text', { ...required, applies: fires('window') }],
    ['daily_window.to', 'text', { ...required, applies: fires('window') }],
    ['repeat_interval', 'duration', { ...required, applies: fires('every', 'window') }],
    ['repeat_count', 'whole', { applies: fires('every', 'window') }],
    ['repeat_mode', 'choice', { applies: fires('every'), standard: 'REPEAT_MODE_FIXED_RATE' }],
    ['trigger_time', 'time', { ...wide, applies: not(fires('now')), matters: fires('at') }],
  ]),
  ...section('when', isRoot, [
    ['time_zone', 'text', { applies: needsZone }],
    ['daily_window.weekdays', 'weekdays', { applies: fires('window') }],
  ]),
  ...section('options', undefined, [
    ['script.folder', 'text', { ...wide, applies: is('_kind', 'script') }],
    ['script.user', 'text', { applies: is('_kind', 'script') }],
    ['script.encoding', 'text', { applies: is('_kind', 'script') }],
    ['script.archive_url', 'text', { ...wide, applies: is('_kind', 'script') }],
    ['script.archive_sha256', 'text', { ...wide, applies: is('_kind', 'script'), matters: has('script.archive_url') }],
    ['script.archive_headers', 'pairs', { applies: is('_kind', 'script'), matters: has('script.archive_url') }],
  ]),
  ...section('options', is('_kind', 'web_call'), [
    ['web_call.expected_text', 'exact'],
    ['web_call.max_redirects', 'whole'],
    ['web_call.connect_timeout', 'duration'],
    ['web_call.response_timeout', 'duration'],
  ]),
  ...section('options', is('_kind', 'grpc_call'), [
    ['grpc_call.connect_timeout', 'duration'],
    ['grpc_call.response_timeout', 'duration'],
  ]),
  ...section('retries', hasWorker, [
    ['max_retry_times', 'whole'],
    ['retry_policy.delay', 'duration', { matters: all(isRetried, not(isList)) }],
    ['retry_policy.law', 'choice', { matters: isRetried, standard: 'RETRY_LAW_FIXED' }],
    ['retry_policy.delays', 'durations', { matters: isList }],
    ['retry_policy.max_delay', 'duration', { matters: is('retry_policy.law', 'RETRY_LAW_EXPONENTIAL') }],
    ['retry_policy.jitter', 'decimal', { matters: isRetried }],
    ['on_worker_loss', 'choice'],
    ['max_lost', 'whole', { matters: not(is('on_worker_loss', 'ON_WORKER_LOSS_FAIL')) }],
  ]),
  ...section('limits', undefined, [
    ['execution_timeout', 'duration', { applies: not(isWait) }],
    ['start_within', 'duration', { applies: not(isWait) }],
    ['priority', 'whole', { matters: not(isWait) }],
    ['limit_key', 'text', { applies: not(isWait) }],
  ]),
  ...section('calendar', isRecurring, [
    ['calendar.name', 'text', wide],
    ['calendar.open_day', 'whole', { applies: all(fires('cron'), has('calendar.name')) }],
    ['calendar.shift', 'choice', { applies: has('calendar.name') }],
    ['start_time', 'time', wide],
    ['end_time', 'time', wide],
    ['dst_gap', 'choice', { applies: fires('cron') }],
    ['dst_overlap', 'choice', { applies: fires('cron') }],
    ['cron_dialect', 'choice', { applies: fires('cron'), standard: 'CRON_DIALECT_AUTO' }],
  ]),
  ...section('overlap', isRecurring, [
    ['blocking_policy.strategy', 'choice'],
    ['blocking_policy.limit', 'whole', { ...wide, applies: hasLimit }],
    ['misfire_policy.action', 'choice', { standard: 'MISFIRE_ACTION_FIRE_ONCE' }],
    ['misfire_policy.threshold', 'duration'],
    ['misfire_policy.newest', 'whole', { applies: firesAll }],
    ['misfire_policy.window', 'duration', { applies: firesAll }],
  ]),
  ...section('period', isRoot, [
    ['_period', 'mode'],
    ['data_period.unit', 'choice', { ...required, applies: is('_period', 'relative') }],
    ['data_period.length', 'whole', { applies: is('_period', 'relative') }],
    ['data_period.offset', 'whole', { applies: is('_period', 'relative') }],
    ['data_period.from', 'time', { ...wide, applies: is('_period', 'fixed') }],
    ['data_period.until', 'time', { ...required, ...wide, applies: is('_period', 'fixed') }],
    ['data_period.date', 'text', { ...wide, applies: is('_period', 'fixed') }],
  ]),
  ...section('shards', hasWorker, [
    ['_shards', 'mode'],
    ['sharding.count', 'whole', { applies: isSplit }],
    ['sharding.disabled', 'wholes', { applies: isSplit }],
    ['sharding.parameters', 'texts', { applies: isSplit }],
    ['sharding.allocation', 'choice', { applies: isSplit }],
    ['sharding.loads', 'wholes', { applies: isSplit }],
    ['sharding.every_index', 'choice', { isBoolean: true, applies: is('_shards', 'broadcast') }],
    ['sharding.max_parallel', 'whole', { applies: not(is('_shards', 'none')) }],
  ]),
  ...section('stream', is('_kind', 'runner'), [
    ['stream.threads', 'whole'],
    ['stream.fetch_size', 'whole'],
    ['stream.pause', 'duration'],
    ['stream.windows', 'names'],
    ['stream.time_zone', 'text', { matters: has('stream.windows') }],
  ]),
  ...section('placement', not(isWorkflow), [
    ['placement.tags', 'names', { matters: hasWorker }],
    ['placement.resources', 'pairs', { matters: hasWorker }],
    ['placement.nodes', 'names', { matters: hasWorker }],
    ['placement.only_nodes', 'flag', { matters: has('placement.nodes') }],
    ['placement.not_nodes', 'names', { matters: hasWorker }],
    ['placement.order', 'choice', { matters: hasWorker }],
    ['placement.wait', 'flag', { matters: has('placement') }],
    ['placement.key', 'text', { matters: hasWorker }],
    ['placement.max_per_node', 'whole', { matters: hasWorker }],
  ]),
  ...section('after', isRoot, [
    ['followers', 'names'],
    ['follows_all', 'names', { applies: isRecurring }],
    ['need_feedback', 'flag'],
    ['submit_node_group', 'text', { ...wide, matters: has('need_feedback') }],
  ]),
  ...section('about', undefined, [
    ['title', 'text', wide],
    ['description', 'area'],
  ]),
  ...section('when', isRecurring, [['suspended', 'flag']]),
];

const follows =
  (count: number): Test =>
  (step) =>
    listAt(step, 'after').length >= count;

export const stepTable: readonly Field[] = [
  ...section('work', undefined, [['step.name', 'text', required]]),
  ...section('begins', undefined, [
    ['step.any', 'flag', { matters: follows(2) }],
    ['step.for_each.step', 'step', { matters: all(follows(1), not(has('input'))) }],
    ['step.for_each.path', 'exact', { applies: has('for_each.step') }],
    ['step.for_each.max_parallel', 'whole', { applies: has('for_each.step') }],
    ['step.for_each.signal_suffix', 'text', { applies: has('for_each.step') }],
    ['step.input', 'step', { matters: all(follows(1), not(has('for_each.step'))) }],
    ['step.undoes', 'choice', { isBoolean: true }],
    ['step.undone_steps', 'names', { matters: has('undoes') }],
    ['step.on_any_failure', 'flag', { matters: not(follows(1)) }],
    ['step.optional', 'flag'],
    ['step.disabled', 'flag'],
  ]),
];

export const edgeTable: readonly Field[] = section('begins', undefined, [['edge.when', 'choice']]);

export const conditionTable: readonly Field[] = section('begins', undefined, [
  ['condition.path', 'exact'],
  ['condition.equals', 'exact'],
  ['condition.above', 'decimal'],
  ['condition.below', 'decimal'],
]);

/** Fields that have no input, because they follow from another one. */
export const derivedFields: Readonly<Record<string, FieldName>> = {
  rely_on_prev_cycle: 'blocking_policy.strategy',
  'sharding.broadcast': '_shards',
  'wait.approval': '_wait',
  'script.plain_variables': 'script.environment',
};

/** Fields that no form has, each with the reason. An edit leaves them as they are, and a duplicate drops them. */
export const leftOut: Readonly<Record<string, string>> = {
  instance_id: 'names one submission',
  request_id: 'names one submission',
  payload_text: 'a short form of payload',
  delay: 'a short form of trigger_time',
  ignore_on_exist: 'it is for programs that repeat their submits',
  passes_messages: 'it is for programs that send messages',
  whole_payload: 'typed jobs set it',
  same_type_only: 'it is for programs that compute their task ids',
  warn_other_type: 'it is for programs that compute their task ids',
  original_task_id: 'it is for programs that compute their task ids',
  max_debounce: 'a form never replaces a job of the same name',
  replace_on_exist: 'a form never replaces a job of the same name',
  trace_parent: 'belongs to the trace of a program',
  trace_state: 'belongs to the trace of a program',
  baggage: 'belongs to the trace of a program',
  parent: 'the scheduler writes it',
  nominal_time: 'the scheduler writes it',
  sample: 'the scheduler writes it',
  pin: 'the scheduler writes it',
  root_run: 'the scheduler writes it',
  shard: 'the scheduler writes it',
  repeats: 'the scheduler writes it',
  known_result: 'the scheduler writes it',
  inputs: 'the scheduler writes it',
  rerun: 'the scheduler writes it',
  'step.for_each.count': 'the scheduler writes it',
};

/** Whether a field has a place in the form of this draft. */
export function isShown(field: Field, draft: Values, step?: Values): boolean {
  if (field.applies?.(draft, step) === false) return false;
  return field.matters?.(draft, step) !== false || valueAt(draft, field.path) !== undefined;
}
