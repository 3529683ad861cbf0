import { builtInOptions } from './built-in-options.ts';
import {
  bool,
  choice,
  decimal,
  duration,
  int,
  list,
  negatable,
  path,
  text,
  verbatim,
} from '../../../shared/config/kinds.ts';
import { resourceList } from '../../../shared/job/resources-setting.ts';
import { group, limitKeyText, requestId, taskId } from '../options/common-options.ts';

/** The --param option, for entries of ext_params. */
export const param = {
  schema: list(verbatim({ pattern: /^[^=]+=/, form: 'name=value', word: 'name=value', max: 8_400 }), { commas: false }),
  description: 'Named parameter for the runner (ext_params). Can be repeated.',
};

/** Options that give a schedule a calendar. */
export const calendarOptions = {
  calendar: {
    schema: text({ max: 128, word: 'name' }),
    description: 'Calendar with the holidays and other closed times to skip. Needs --zone.',
  },
  shift: {
    schema: choice(['next', 'previous', 'skip']),
    description:
      'Moves the times of --cron from a closed day to the next open day, or to the one before, or skips them.',
  },
  openDay: {
    schema: int({ min: -31, max: 31 }),
    description: 'Fires only on this open day of each month: 1 is the first, -1 the last.',
  },
} as const;

/** Options that make a job a schedule. */
export const firingOptions = {
  cron: {
    schema: text({ max: 256, word: 'expression' }),
    description:
      'Cron expression by which the job fires, such as "0 3 * * *", "0 0 3 ? * MON-FRI" or @daily. Semicolons separate several. @reboot runs it at each start of a worker.',
  },
  dialect: {
    schema: choice(['auto', 'unix', 'quartz', 'node']),
    description:
      'Dialect of --cron: unix has 5 fields, quartz 6 or 7 with seconds first, node 5 or 6 as in Node.js, auto decides by the form. Default: auto.',
  },
  zone: {
    schema: text({ max: 64, word: 'zone' }),
    description: 'Time zone of --cron, --window, --calendar and --data-period, such as Europe/Berlin. Default: UTC.',
  },
  gap: {
    schema: choice(['skip', 'run-before', 'run-after']),
    description:
      'Handling of a time of --cron that daylight saving time skips. Default: fires once a day, after the gap.',
  },
  overlap: {
    schema: choice(['first', 'second', 'both']),
    description:
      'Handling of a time of --cron that daylight saving time repeats. Default: fires once a day, at the first one.',
  },
  ...calendarOptions,
  dataPeriod: {
    schema: text({
      pattern: /^(hour|day|week|month)(:[+-]?\d{1,3}(:[1-9]\d{0,2})?)?$/,
      form: 'day, month:-1 or day:-7:7',
      word: 'period',
    }),
    description:
      'Period that a run is for, as unit[:offset[:length]] with hour, day, week or month: day is the day before its scheduled time, month:0 its own month.',
  },
  repeatEvery: {
    schema: duration({ min: 1 }),
    description: 'Interval between fires, from --trigger-time or now on, or within --window.',
  },
  repeatCount: {
    schema: int({ min: -1, max: 2_147_483_647 }),
    description: 'Total number of runs with --repeat-every. -1 means no end. Default: no end.',
  },
  fixedDelay: {
    schema: bool(),
    description: 'Counts --repeat-every from the end of a run to the next fire, not from fire to fire.',
  },
  rely: {
    schema: choice(['true', 'false']),
    description:
      'true: runs never overlap. false: every scheduled time gets its own run, and runs may overlap (rely_on_prev_cycle). Default: true.',
  },
  misfire: {
    schema: choice(['skip', 'fire-once', 'fire-all']),
    description:
      'Catch-up policy for scheduled times that were missed during an outage. Default: fire-once, only the newest.',
  },
  misfireThreshold: {
    schema: duration(),
    description: 'Maximum delay of a fire that does not count as missed. Default: 60s.',
  },
  misfireNewest: {
    schema: int({ min: 1, max: 1_000 }),
    description: 'Maximum number of missed times that run with --misfire fire-all, newest first. Default: 100.',
  },
  misfireWindow: {
    schema: duration(),
    description: 'Maximum age of missed times that run with --misfire fire-all. Default: any age.',
  },
  blocking: {
    schema: choice(['serial', 'discard-later', 'cover-early', 'concurrent']),
    description:
      'Overlap policy, for a scheduled time at which the previous run has not ended. concurrent runs both at the same time and needs --rely false. Default: discard-later.',
  },
  blockingLimit: {
    schema: int({ min: 0, max: 1_000 }),
    description:
      'Maximum number of waiting runs with --blocking serial, or of simultaneous runs with concurrent. Default: 1 with serial, no limit with concurrent.',
  },
  start: {
    schema: text({ word: 'time' }),
    description: 'First instant at which the schedule may fire, written like --trigger-time.',
  },
  end: {
    schema: text({ word: 'time' }),
    description: 'Last instant at which the schedule may fire, written like --trigger-time.',
  },
  window: {
    schema: text({ word: 'from-to' }),
    description:
      'Part of each day in which the job fires, such as 09:00-17:00: at its start and then every --repeat-every.',
  },
  weekdays: {
    schema: list(text({ word: 'days' })),
    description: 'Days on which a --window starts, such as MON-FRI. Default: all days.',
  },
} as const;

/** Options that choose the nodes of a job. */
export const placementOptions = {
  node: {
    schema: list(text({ word: 'id' })),
    description: 'Node that may run the job, and no other. Can be repeated.',
  },
  preferNode: {
    schema: list(text({ word: 'id' })),
    description: 'Node that runs the job if it can. Can be repeated.',
  },
  notNode: { schema: list(text({ word: 'id' })), description: 'Node that must not run the job. Can be repeated.' },
  tag: {
    schema: list(text({ word: 'tag' })),
    description: 'Tag that the worker must have (its --tags). Can be repeated: it must have all.',
  },
  needs: {
    schema: resourceList,
    description:
      'Resources that the job needs on its node, such as gpu=1,memory=8GiB. Workers offer them with --resources.',
  },
  nodeOrder: {
    schema: choice(['first', 'last', 'turn', 'random', 'hash', 'least-used', 'longest-unused', 'least-loaded']),
    description: 'Strategy that picks one of the nodes that may run the job. Default: the next free one.',
  },
  nodeKey: {
    schema: text({ word: 'key' }),
    description:
      'Routing key of related jobs: --node-order hash runs them on the same node, other orders and --max-per-node count them together.',
  },
  waitForNode: {
    schema: bool(),
    description: 'Waits for the picked node while it is busy. Default: the job goes to the next one.',
  },
  maxPerNode: {
    schema: int({ min: 1, max: 10_000 }),
    description: 'Maximum number of jobs with the same --node-key that run on one node at the same time.',
  },
} as const;

/** Options that split a job into shards. */
export const shardingOptions = {
  shards: {
    schema: list(verbatim({ word: 'shards', max: 8_200 })),
    description:
      'Splits the job into shards: their number, such as 8, their parameters, such as 0=Beijing,1=Shanghai, or auto for as many as there are workers.',
  },
  disabledShards: {
    schema: list(int({ min: 0, max: 999 })),
    description: 'Shards that do not run, by their number from 0.',
  },
  allocation: {
    schema: choice(['average', 'odd-even', 'rotated', 'contiguous', 'balanced', 'custom']),
    description: 'Decides which worker runs which shard. Default: the next free worker runs the next shard.',
  },
  loads: {
    schema: list(int({ min: 1, max: 1_000_000 })),
    description:
      'Load of each shard, such as 5,1,1, which --allocation balanced evens out. Further shards have the last one.',
  },
  maxParallel: {
    schema: int({ min: 1, max: 1_000 }),
    description: 'Maximum number of shards at a time, also of a broadcast. The others are added as these end.',
  },
  broadcast: {
    schema: bool(),
    description: 'Runs the job once on every worker that may run it. The parameter of each shard is the node id.',
  },
  everyIndex: {
    schema: negatable(),
    description:
      'With --broadcast: the shard of a worker that has left moves to another (the default). Turn it off for work that belongs to one machine.',
  },
} as const;

/** Options that replace those in the code of a stream. */
const streamOptions = {
  streamThreads: {
    schema: int({ min: 1, max: 1_000 }),
    description: 'Number of items that a stream processes at a time.',
  },
  streamFetchSize: { schema: int({ min: 1, max: 1_000_000 }), description: 'Number of items per fetch of a stream.' },
  streamPause: { schema: duration(), description: 'Pause of a stream after the items of each fetch.' },
  streamWindow: {
    schema: list(text({ word: 'window' }), { commas: false }),
    description: 'Time in which a stream works, such as "22:00-06:00 MON-FRI" or "0 8 1 * * for 4h". Can be repeated.',
  },
  streamZone: { schema: text({ max: 64, word: 'zone' }), description: 'Time zone of --stream-window.' },
} as const;

/** Options for schedules that start after the job. */
const followerOptions = {
  followers: {
    schema: list(text({ word: 'task' })),
    description: 'Schedules of the group that begin when the job has succeeded, by their task_id.',
  },
  followsAll: {
    schema: list(text({ word: 'task' })),
    description:
      'Lets the schedule begin as a follower only when all of these tasks have succeeded since its last run.',
  },
} as const;

/** The options of `lts job submit`. */
export const submitOptions = {
  taskId: { ...taskId, description: 'Your name for the job. A duplicate is ignored while the job waits.' },
  group,
  title: { schema: verbatim({ max: 800 }), description: 'Display name in any language, up to 200 characters.' },
  description: { schema: verbatim({ max: 16_000 }), description: 'Plain text about the job, up to 4,000 characters.' },
  type: {
    schema: text(),
    description: 'Job type, which selects the runner on the worker. Default: the runner named default.',
  },
  payload: { schema: verbatim({ max: 1_048_576 }), description: 'Payload as text (content type text/plain).' },
  payloadFile: { schema: path('file'), description: 'File with the payload. Use - for standard input.' },
  json: {
    schema: verbatim({ max: 1_048_576, word: 'json' }),
    description: 'Payload as JSON (content type application/json). The command checks that it is valid.',
  },
  contentType: { schema: text(), description: 'Media type of the payload.' },
  param,
  priority: {
    schema: int({ min: -2_147_483_648, max: 2_147_483_647 }),
    description: 'Priority of the job. Smaller numbers run first. Default: 100.',
  },
  triggerTime: {
    schema: text({ word: 'time' }),
    description: 'Earliest start: 2026-12-31T23:00:00Z, +5s, now, or milliseconds since 1970.',
  },
  delay: {
    schema: text({ word: 'duration' }),
    description: 'Time from the submit to the earliest start, such as 90s or 1h30m, up to 366 days.',
  },
  maxRetryTimes: {
    schema: int({ min: 0, max: 1_000 }),
    description:
      'Maximum number of retries after the runner throws or asks for one. Default: that of its type, else 0.',
  },
  retryDelay: {
    schema: list(duration()),
    description: 'Delay before a retry, or several with commas: one per retry. Default: that of its type, else 30s.',
  },
  retryMaxDelay: {
    schema: duration(),
    description: 'Maximum delay before a retry. With it, --retry-delay doubles each time up to this maximum.',
  },
  retryJitter: {
    schema: decimal({ min: 0, max: 1 }),
    description:
      'Fraction by which each delay may be shortened, so that retries are spread: 0.25 is up to a quarter. Default: 0.',
  },
  needFeedback: { schema: bool(), description: 'Delivers the result to the --submit-group.' },
  submitGroup: { schema: text(), description: 'JobClient group that receives the result.' },
  replace: { schema: bool(), description: 'Replaces a waiting job of the same task and group.' },
  ignoreOnExist: {
    schema: bool(),
    description: 'Ignores the job while its task has an unfinished run, even a running one.',
  },
  maxDebounce: {
    schema: duration(),
    description: 'With --replace: longest time from the first submit until the job is due. Default: no limit.',
  },
  failOnDuplicate: {
    schema: bool(),
    default: false,
    description: 'Exits with 4 if a job was ignored because another job of its task already waits.',
  },
  timeoutRun: {
    schema: duration(),
    description: 'Timeout of each attempt; 0s means none. Default: that of its type, else none.',
  },
  startWithin: {
    schema: duration(),
    description: 'Time within which a due run must begin. Later it fails without running. Default: no limit.',
  },
  limitKey: {
    schema: text(limitKeyText),
    description: 'Key, such as a customer, whose jobs share limits and take turns with those of other keys.',
  },
  onWorkerLoss: {
    schema: choice(['requeue', 'fail']),
    description:
      'Handling of a run whose worker is lost: requeue runs it again, fail ends it as LOST. Default: that of its type, else requeue.',
  },
  maxLost: {
    schema: int({ min: 1 }),
    description: 'Number of lost workers after which the job ends as LOST. Default: that of its type, else 3.',
  },
  ...placementOptions,
  ...shardingOptions,
  ...streamOptions,
  ...followerOptions,
  ...firingOptions,
  ...builtInOptions,
  requestId: {
    ...requestId,
    description: 'Idempotency key. A later submit with it returns the first run.',
  },
  instanceId: {
    schema: text({ word: 'id' }),
    description: 'UUIDv7 of the submission. Use the same one to send the submission again safely. Default: a new one.',
  },
  file: {
    schema: path('file'),
    description:
      'File with a batch of jobs: one JSON object per line, a JSON list, CSV with a header, or YAML with a list jobs. Fields have the snake_case names of lts.v1.Job; the payload is base64, or use payload_text or payload_json. Use - for standard input.',
  },
  wait: { schema: bool(), default: false, description: 'Waits until the jobs have ended.' },
  waitTimeout: { schema: duration(), default: '10m', description: 'Timeout of --wait.' },
} as const;
