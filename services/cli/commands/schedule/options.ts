import { bool, choice, duration, int, list, text, verbatim } from '../../../../shared/config/kinds.ts';
import { calendarOptions, param, submitOptions } from '../../job-input/submit-options.ts';
import { noteOption, group, taskId, time, selectorOptions } from '../../options/common-options.ts';
import { groupsOption } from '../../options/group-filter.ts';
import { coverageOptions } from '../../options/coverage-options.ts';

export const listSchedulesOptions = {
  group: groupsOption,
  state: {
    schema: choice(['ACTIVE', 'SUSPENDED', 'DELETED']),
    description: 'Only schedules in this state. DELETED lists those that can be restored.',
  },
  text: {
    schema: text({ max: 1_000 }),
    description: 'Only schedules whose task id, title, description, type or group contains this text, ignoring case.',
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

/** Maps the names that `lts schedule update --clear` accepts to job fields. */
export const clearable = {
  type: 'type',
  payload: 'payload',
  'content-type': 'content_type',
  param: 'ext_params',
  priority: 'priority',
  'trigger-time': 'trigger_time',
  'max-retry-times': 'max_retry_times',
  'retry-delay': 'retry_policy',
  'retry-jitter': 'retry_policy.jitter',
  'need-feedback': 'need_feedback',
  'timeout-run': 'execution_timeout',
  'start-within': 'start_within',
  'limit-key': 'limit_key',
  'on-worker-loss': 'on_worker_loss',
  'max-lost': 'max_lost',
  placement: 'placement',
  needs: 'placement.resources',
  shards: 'sharding',
  'disabled-shards': 'sharding.disabled',
  allocation: 'sharding.allocation',
  loads: 'sharding.loads',
  'max-parallel': 'sharding.max_parallel',
  'every-index': 'sharding.every_index',
  stream: 'stream',
  archive: 'script.archive_url',
  'archive-hash': 'script.archive_sha256',
  'archive-header': 'script.archive_headers',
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
  calendar: 'calendar',
  shift: 'calendar.shift',
  'open-day': 'calendar.open_day',
  'data-period': 'data_period',
  secret: 'secrets',
  arg: 'script.arguments',
  env: 'script.environment',
  folder: 'script.folder',
  'run-as': 'script.user',
  header: 'web_call.headers',
  'expect-status': 'web_call.expected_status',
  'expect-text': 'web_call.expected_text',
  title: 'title',
  description: 'description',
} as const;

const {
  replace: _replace,
  delay: _delay,
  instanceId: _id,
  requestId: _requestId,
  file: _file,
  wait: _wait,
  waitTimeout: _waitTimeout,
  ...scheduleOptions
} = submitOptions;

export const updateOptions = {
  ...withoutDefaults(scheduleOptions),
  param: {
    ...param,
    description:
      'Named parameter for the runner (ext_params). Can be repeated. The other parameters stay, unless you add --clear param.',
  },
  env: {
    ...scheduleOptions.env,
    description: 'Environment variable of --program. Can be repeated. Replaces all variables that the schedule had.',
  },
  setEnv: {
    ...scheduleOptions.env,
    description: 'Sets an environment variable and keeps the others. Can be repeated.',
  },
  unsetEnv: {
    schema: list(text({ word: 'name' })),
    description: 'Removes an environment variable and keeps the others. Can be repeated.',
  },
  header: {
    ...scheduleOptions.header,
    description: 'Header of --url, or metadata of --grpc. Can be repeated. Replaces all that the schedule had.',
  },
  secret: {
    ...scheduleOptions.secret,
    description: 'Secret of the worker to which the job refers. Can be repeated. Replaces all that the schedule had.',
  },
  setHeader: {
    ...scheduleOptions.header,
    description: 'Sets a header, or metadata, and keeps the others. Can be repeated.',
  },
  unsetHeader: {
    schema: list(text({ word: 'name' })),
    description: 'Removes a header, or metadata, and keeps the others. Can be repeated.',
  },
  clear: {
    schema: list(text({ word: 'option' })),
    description:
      'Options to reset to their defaults, named without the leading dashes, such as zone,param. Can be repeated.',
  },
  ifVersion: {
    schema: int({ min: 1 }),
    description: 'Updates the schedule only if it has this version, as "lts schedule get -o json" shows it.',
  },
} as const;

/** Removes the defaults from the help texts, because an update keeps omitted options unchanged. */
function withoutDefaults<T extends Record<string, { description: string }>>(options: T): T {
  return Object.fromEntries(
    Object.entries(options).map(([name, option]) => [
      name,
      { ...option, description: option.description.replace(/ Default: .*$/, '') },
    ]),
  ) as T;
}

const period = {
  schema: text({ word: 'period' }),
  description:
    'Data period: 2026-12, 2026-12-31 or 2026-12-31T23 in the zone of the schedule, or a range such as 2026-10..2026-12.',
} as const;

export const dismissOptions = { ...selectorOptions, period, note: noteOption } as const;

export const skipOptions = {
  ...selectorOptions,
  undo: { schema: bool(), default: false, description: 'Undoes the skip.' },
} as const;

export const triggerOptions = {
  ...selectorOptions,
  period,
  param: {
    ...param,
    description:
      'Named parameter for the runner (ext_params). Can be repeated. The run also gets the other parameters of the job.',
  },
  payload: { schema: verbatim({ max: 1_048_576 }), description: 'Payload for this run, in place of that of the job.' },
  ...coverageOptions,
  node: { schema: text({ word: 'id' }), description: 'The only worker that may run it. It must be connected.' },
  at: {
    schema: text({ word: 'time' }),
    description:
      'Scheduled time that the run gets (to name a data period, use --period): 2026-12-31T23:00:00Z, or milliseconds since 1970. Cannot be in the future. Default: now.',
  },
  instanceId: {
    schema: text({ word: 'id' }),
    description:
      'UUIDv7 of the run. After an error, pass the id from its message to repeat the trigger without creating a second run. Default: a new one.',
  },
  dryRun: { schema: bool(), default: false, description: 'Prints the plan, and changes nothing.' },
  wait: { schema: bool(), default: false, description: 'Waits until the run has ended.' },
  waitTimeout: { schema: duration(), default: '10m', description: 'Timeout of --wait.' },
} as const;

export const backfillOptions = {
  taskId,
  group,
  period,
  from: {
    ...time,
    description:
      'Start of the range of scheduled times (to name data periods, use --period): 2026-12-01T00:00:00Z, -30d, or milliseconds since 1970.',
  },
  before: { ...time, description: 'End of the range of scheduled times. Default: now.' },
  atOnce: {
    schema: int({ min: 1, max: 1_000 }),
    default: 1,
    description: 'Maximum number of these runs at the same time, if the schedule lets its runs overlap.',
  },
  again: { schema: bool(), default: false, description: 'Also repeats the times that have succeeded.' },
  dryRun: { schema: bool(), default: false, description: 'Prints the times and the plan, and changes nothing.' },
} as const;

export const forecastOptions = {
  group: groupsOption,
  from: { ...time, description: 'Start of the time range, such as +1d. Default: now.' },
  before: { ...time, description: 'End of the time range. Default: a day after its start.' },
  limit: { schema: int({ min: 1, max: 1_000 }), default: 100, description: 'Maximum number of schedules.' },
} as const;

export const previewOptions = {
  cron: { schema: text({ word: 'expression' }), description: 'Cron expression, such as "0 12 * * MON-FRI".' },
  dialect: {
    schema: text({ word: 'auto|unix|quartz|node' }),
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
    description:
      'Job, as group/task, whose name determines the times that H and @every stand for. Default: not spread.',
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
  ...calendarOptions,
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
