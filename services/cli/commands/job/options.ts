import {
  bool,
  choice,
  decimal,
  duration,
  int,
  list,
  orNone,
  path,
  text,
  verbatim,
} from '../../../../shared/config/kinds.js';
import { groupsOption } from '../../options/group-filter.js';
import { causeOption } from '../statistics/options.js';
import { group, param, submitOptions, taskId } from '../../job-input/submit-options.js';

// The options of the commands that call a server; --kebab-case follows from the key. They hold in no environment and
// no file: what a command does is said on its line alone.

/** Names one instance when no instance id is given. */
export const whichOptions = { taskId, group };

const stateNames = [
  'WAITING',
  'READY',
  'EXECUTING',
  'CANCELLING',
  'SUCCEEDED',
  'FAILED',
  'CANCELLED',
  'REPLACED',
  'LOST',
  'MISSED',
  'DISCARDED',
] as const;
const time = { schema: text({ word: 'time' }) };

export const listJobsOptions = {
  taskId: { ...taskId, description: 'Only this task.' },
  group: groupsOption,
  type: { schema: text({ max: 255 }), description: 'Only this type.' },
  state: { schema: list(choice(stateNames)), description: 'Only these states. Can be repeated.' },
  worker: { schema: text({ word: 'id' }), description: 'Only jobs that run on this TaskTracker or ended on it.' },
  cause: causeOption,
  text: {
    schema: text({ max: 128 }),
    description: 'Only jobs whose task id, type or message contains this text, in any case. Faster with --from.',
  },
  payloads: { schema: bool(), default: false, description: 'Looks for --text in payloads and parameters, too.' },
  parent: { schema: text({ word: 'id' }), description: 'Only parts of the run with this instance id.' },
  parts: { schema: bool(), default: false, description: 'Lists the parts of runs, too.' },
  from: {
    ...time,
    description:
      'Only jobs that ended at this time or later, and live jobs that are due then: 2026-12-31T23:00:00Z, -12h, now, or milliseconds since 1970.',
  },
  before: { ...time, description: 'Only jobs that ended before this time, and live jobs that are due before it.' },
  limit: { schema: int({ min: 1, max: 100_000 }), default: 50, description: 'Maximum number of jobs, newest first.' },
} as const;

export const cancelOptions = {
  ...whichOptions,
  type: { schema: text({ max: 255 }), description: 'Cancels only jobs of the group with this type.' },
  state: {
    schema: list(choice(['WAITING', 'READY', 'EXECUTING'])),
    description: 'Cancels only jobs in these states. Can be repeated.',
  },
  dueFrom: {
    ...time,
    description:
      'Cancels only jobs that are due at this time or later: 2026-12-31T23:00:00Z, +1h, now, or milliseconds since 1970.',
  },
  dueBefore: { ...time, description: 'Cancels only jobs that are due before this time.' },
  all: { schema: bool(), default: false, description: 'Cancels all jobs of the group that wait or run.' },
  limit: {
    schema: int({ min: 1 }),
    description:
      'Approximate maximum number of jobs. A job that waits behind another one of its task is cancelled together with it.',
  },
  dryRun: { schema: bool(), default: false, description: 'Shows which jobs would be cancelled, and changes nothing.' },
} as const;

export const retryOptions = {
  taskId: { ...taskId, description: 'Only this task.' },
  group: { ...group, description: 'node_group of the jobs. Not needed with an instance id.' },
  type: { schema: text({ max: 128 }), description: 'Only this type.' },
  state: {
    schema: list(choice(['SUCCEEDED', 'FAILED', 'CANCELLED', 'REPLACED', 'LOST', 'MISSED', 'DISCARDED'])),
    description: 'Only these states. Can be repeated. Default: FAILED and LOST.',
  },
  cause: causeOption,
  worker: { schema: text({ word: 'id' }), description: 'Only jobs that ended on this TaskTracker.' },
  endedFrom: {
    ...time,
    description:
      'Only jobs that ended at this time or later: 2026-12-31T23:00:00Z, -12h, now, or milliseconds since 1970.',
  },
  endedBefore: { ...time, description: 'Only jobs that ended before this time.' },
  all: { schema: bool(), default: false, description: 'All jobs of the group that ended as FAILED or LOST.' },
  payload: { schema: verbatim({ max: 1_048_576 }), description: 'New payload, in place of the one that the jobs had.' },
  payloadFile: { schema: path('file'), description: 'File with the new payload. Use - for standard input.' },
  limit: { schema: int({ min: 1 }), description: 'Maximum number of jobs to run again, newest first.' },
  onlyFailed: {
    schema: bool(),
    default: false,
    description:
      'Of jobs with parts or shards, runs only those again that did not succeed. The results of the others stay.',
  },
  fromStep: {
    schema: list(text({ max: 64, word: 'step' })),
    description:
      'Of a workflow, runs these steps again with all that come after them, and what failed. The results of the others stay.',
  },
  succeededStep: {
    schema: list(text({ max: 64, word: 'step' })),
    description: 'Of a workflow, marks these steps as succeeded, and goes on after them.',
  },
  skipStep: {
    schema: list(text({ max: 64, word: 'step' })),
    description: 'Of a workflow, leaves out these steps, and those that wait for their success.',
  },
  dryRun: { schema: bool(), default: false, description: 'Shows which jobs would run again, and changes nothing.' },
  wait: { schema: bool(), default: false, description: 'Waits until the new run has ended. Only with an instance id.' },
  waitTimeout: { schema: duration(), default: '10m', description: 'Maximum time that --wait waits.' },
} as const;

export const listSchedulesOptions = {
  group: groupsOption,
  state: { schema: choice(['ACTIVE', 'SUSPENDED']), description: 'Only schedules in this state.' },
  text: {
    schema: text({ max: 128 }),
    description: 'Only schedules whose task id, type or group contains this text, in any case.',
  },
  next: { schema: bool(), default: false, description: 'Only schedules that have a next time, the earliest first.' },
  overdue: {
    schema: bool(),
    default: false,
    description: 'Only schedules that should have fired more than a minute ago.',
  },
  limit: {
    schema: int({ min: 1, max: 100_000 }),
    default: 100,
    description: 'Maximum number of schedules, sorted by group and task.',
  },
} as const;

/** Names of what `lts schedule update --clear` takes, and the fields of the job that they stand for. */
export const clearable = {
  type: 'type',
  payload: 'payload',
  'content-type': 'content_type',
  param: 'ext_params',
  priority: 'priority',
  'trigger-time': 'trigger_time',
  'max-retry-times': 'max_retry_times',
  'retry-delay': 'retry_policy',
  'need-feedback': 'need_feedback',
  'timeout-run': 'execution_timeout',
  'on-worker-loss': 'on_worker_loss',
  'max-lost': 'max_lost',
  placement: 'placement',
  shards: 'sharding',
  followers: 'followers',
  'follows-all': 'follows_all',
  dialect: 'cron_dialect',
  zone: 'time_zone',
  gap: 'dst_gap',
  overlap: 'dst_overlap',
  'fixed-delay': 'repeat_mode',
  rely: 'rely_on_prev_cycle',
  misfire: 'misfire_policy',
  blocking: 'blocking_policy',
  start: 'start_time',
  end: 'end_time',
  window: 'daily_window',
  weekdays: 'daily_window.weekdays',
  secret: 'secrets',
  arg: 'script.arguments',
  env: 'script.environment',
  folder: 'script.folder',
  'run-as': 'script.user',
  header: 'web_call.headers',
  'expect-status': 'web_call.expected_status',
  'expect-text': 'web_call.expected_text',
} as const;

const {
  replace: _replace,
  instanceId: _id,
  file: _file,
  wait: _wait,
  waitTimeout: _within,
  ...ofSchedule
} = submitOptions;

export const updateOptions = {
  ...withoutDefaults(ofSchedule),
  param: {
    ...param,
    description: 'Entry of ext_params. Can be repeated. Replaces all entries that the schedule had.',
  },
  env: {
    ...ofSchedule.env,
    description: 'Environment variable of --program. Can be repeated. Replaces all variables that the schedule had.',
  },
  setEnv: { ...ofSchedule.env, description: 'Sets an environment variable and keeps the others. Can be repeated.' },
  unsetEnv: {
    schema: list(text({ word: 'name' })),
    description: 'Removes an environment variable and keeps the others. Can be repeated.',
  },
  header: {
    ...ofSchedule.header,
    description: 'Header of --url, or metadata of --grpc. Can be repeated. Replaces all that the schedule had.',
  },
  secret: {
    ...ofSchedule.secret,
    description: 'Secret of the worker to which the job refers. Can be repeated. Replaces all that the schedule had.',
  },
  setHeader: {
    ...ofSchedule.header,
    description: 'Sets a header, or metadata, and keeps the others. Can be repeated.',
  },
  unsetHeader: {
    schema: list(text({ word: 'name' })),
    description: 'Removes a header, or metadata, and keeps the others. Can be repeated.',
  },
  clear: {
    schema: list(text({ word: 'option' })),
    description:
      'Options whose defaults are restored, by their names without dashes in front, such as zone,param. Can be repeated.',
  },
  ifVersion: {
    schema: int({ min: 1 }),
    description: 'Updates the schedule only if it has this version, as "lts schedule get -o json" shows it.',
  },
} as const;

/** What is not named stays as it is. */
function withoutDefaults<T extends Record<string, { description: string }>>(options: T): T {
  return Object.fromEntries(
    Object.entries(options).map(([name, option]) => [
      name,
      { ...option, description: option.description.replace(/ Default: .*$/, '') },
    ]),
  ) as T;
}

export const triggerOptions = {
  ...whichOptions,
  param: {
    ...param,
    description: 'Entry of ext_params. Can be repeated. Replaces all entries of the job for this run.',
  },
  payload: { schema: verbatim({ max: 1_048_576 }), description: 'Payload for this run, in place of that of the job.' },
  at: {
    schema: text({ word: 'time' }),
    description:
      'Scheduled time for which the run stands, such as a missed one: 2026-12-31T23:00:00Z, or milliseconds since 1970. Cannot be in the future. Default: now.',
  },
  wait: { schema: bool(), default: false, description: 'Waits until the run has ended.' },
  waitTimeout: { schema: duration(), default: '10m', description: 'Maximum time that --wait waits.' },
} as const;

export const logsOptions = {
  ...whichOptions,
  attempt: { schema: int({ min: 1 }), description: 'Only this attempt.' },
  follow: { schema: bool(), default: false, description: 'Prints new lines until the job has ended.' },
  last: { schema: int({ min: 1, max: 100_000 }), description: 'Begins with the last lines: this many.' },
} as const;

export const checkOptions = {
  self: {
    schema: bool(),
    default: false,
    description:
      'Checks the services on this host that use this data folder. Works for workers too, which open no port.',
  },
  ready: {
    schema: bool(),
    default: false,
    description: 'Checks whether the node accepts work now. Without it, checks only whether the node is alive.',
  },
  dataDir: {
    schema: path('folder'),
    description: 'Data folder for --self. Default: that of the settings (LTS_DATA_DIR, --config, ./data).',
  },
  config: {
    schema: path('file'),
    description: 'File with the settings of the service, for --self. Default: the file in LTS_CONFIG.',
  },
} as const;

export const queueOptions = { group: { ...group, description: 'Only this group.' } } as const;

export const queueLimitOptions = {
  backlog: {
    schema: orNone(int({ min: 0 })),
    description: 'Maximum number of jobs that wait or are ready. Further jobs are refused.',
  },
  maxRunning: {
    schema: orNone(int({ min: 0, max: 2_147_483_647 })),
    description: 'Maximum number of attempts at the same time, over all workers. 0 pauses the group.',
  },
  startsPerSecond: {
    schema: orNone(decimal({ min: 0.001, max: 1_000_000 })),
    description: 'Maximum number of attempts that start per second, such as 0.5.',
  },
} as const;

export const previewOptions = {
  cron: { schema: text({ word: 'expression' }), description: 'Cron expression, such as "0 12 * * MON-FRI".' },
  dialect: {
    schema: text({ word: 'auto|unix|quartz' }),
    description: 'Dialect of the expression. Default: auto, which refuses an expression that can be read in two ways.',
  },
  zone: { schema: text(), description: 'IANA name of the time zone, such as Europe/Berlin. Default: UTC.' },
  from: {
    schema: text({ word: 'time' }),
    description:
      'First instant that may be shown: 2026-12-31T23:00:00Z or with another offset, +5s, or milliseconds since 1970. --zone does not apply here, because a local time may come twice or never. Default: now.',
  },
  count: { schema: int({ min: 1, max: 10_000 }), default: 10, description: 'Number of fires to show.' },
  gap: {
    schema: text({ word: 'skip|run-before|run-after' }),
    description: 'Handling of local times that the clock skips. Default: see docs/reference/cron.md.',
  },
  overlap: {
    schema: text({ word: 'first|second|both' }),
    description: 'Handling of local times that come twice. Default: see docs/reference/cron.md.',
  },
  spread: {
    schema: text({ max: 256 }),
    description: 'Job by which the times of H and @every are spread, as group/task. Default: not spread.',
  },
  window: {
    schema: text({ word: 'from-to' }),
    description:
      'Part of each day, such as 09:00-17:00, in place of --cron. Goes past midnight if the start is later than the end.',
  },
  every: {
    schema: duration({ min: 1_000 }),
    description: 'Interval between fires within --window, from its start on.',
  },
  weekdays: {
    schema: list(text({ word: 'days' })),
    description: 'Days on which a --window starts, such as MON-FRI. Default: all days.',
  },
  stdin: {
    schema: bool(),
    default: false,
    description:
      'Reads requests from standard input, in place of --cron: one JSON object per line, {"cron","dialect","zone","from","count"}, of which only cron is required. Prints one answer per line, in the same order.',
  },
  json: {
    schema: bool(),
    default: false,
    description: 'Prints {"fires":[…]} or {"error":"…"} on one line, as --stdin does.',
  },
} as const;

export const failStoreListOptions = {
  dead: {
    schema: bool(),
    default: false,
    description: 'Only dead entries, which are not sent again until you resend them.',
  },
  limit: { schema: int({ min: 1, max: 1_000 }), default: 100, description: 'Maximum number of entries.' },
} as const;

export const feedbackListOptions = {
  submitGroup: { schema: text(), description: 'Only results for this JobClient group.' },
  ...failStoreListOptions,
} as const;

export const feedbackResendOptions = {
  submitGroup: { schema: text(), description: 'Resends all dead results of this JobClient group.' },
} as const;
