import { bool, choice, duration, int, list, negatable, path, text, verbatim } from '../../../../shared/config/kinds.ts';
import { failureStates, finalStates, runStates } from '../../../../shared/job/run-states.ts';
import { causeOption, group, taskId, time, runOptions } from '../../options/common-options.ts';
import { groupsOption } from '../../options/group-filter.ts';
import { coverageOptions } from '../../options/coverage-options.ts';
import { stepOptions } from '../workflow/options.ts';

export const listJobsOptions = {
  taskId: { ...taskId, description: 'Only this task.' },
  group: groupsOption,
  type: { schema: text({ max: 255 }), description: 'Only this type.' },
  state: { schema: list(choice(runStates)), description: 'Only these states. Can be repeated.' },
  worker: { schema: text({ word: 'id' }), description: 'Only jobs that run on this TaskTracker or ended on it.' },
  limitKey: {
    schema: text({ max: 1_000 }),
    description: 'Only jobs with this limit_key. Faster with --group and --from.',
  },
  cause: causeOption,
  failure: { schema: choice(failureStates), description: 'Only failed jobs whose failure has this state.' },
  inBackoff: {
    schema: bool(),
    default: false,
    description: 'Only jobs, parts and steps that have failed and wait for their next attempt.',
  },
  minDuration: {
    schema: duration(),
    description: 'Only jobs whose last attempt has run for at least this long. Faster with --type and --from.',
  },
  text: {
    schema: text({ max: 1_000 }),
    description:
      'Only jobs whose task id, title, description, type or message contains this text, ignoring case. Faster with --from.',
  },
  payloads: { schema: bool(), default: false, description: 'Searches for --text in payloads and parameters, too.' },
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

/** The filters of the list that cancel and retry share. */
const sharedFilters = {
  limitKey: listJobsOptions.limitKey,
  minDuration: listJobsOptions.minDuration,
  text: listJobsOptions.text,
  payloads: listJobsOptions.payloads,
  from: listJobsOptions.from,
  before: listJobsOptions.before,
} as const;

export const cancelOptions = {
  ...runOptions,
  taskId: {
    ...runOptions.taskId,
    description: 'Task whose live runs are cancelled. For a schedule, add a filter or --all.',
  },
  type: { schema: text({ max: 255 }), description: 'Cancels only jobs of the group with this type.' },
  state: {
    schema: list(choice(['WAITING', 'READY', 'EXECUTING'])),
    description: 'Cancels only jobs in these states. Can be repeated.',
  },
  worker: listJobsOptions.worker,
  ...sharedFilters,
  dueFrom: { ...time, description: 'The same as --from.' },
  dueBefore: { ...time, description: 'The same as --before.' },
  inBackoff: listJobsOptions.inBackoff,
  parent: listJobsOptions.parent,
  parts: { ...listJobsOptions.parts, description: 'Cancels matching parts too, whether or not their run matches.' },
  all: {
    schema: bool(),
    default: false,
    description: 'Cancels all jobs of the group, or of --task-id, that wait or run.',
  },
  limit: {
    schema: int({ min: 1 }),
    description:
      'Approximate maximum number of jobs. A job that waits behind another one of its task is cancelled together with it.',
  },
  skipHandlers: {
    schema: bool(),
    default: false,
    description: 'Starts no cancel handler and no failure handler for the cancelled runs.',
  },
  dryRun: { schema: bool(), default: false, description: 'Shows which jobs would be cancelled, and changes nothing.' },
} as const;

export const retryOptions = {
  taskId: { ...taskId, description: 'Only this task.' },
  group: { ...group, description: 'Group of the jobs. Not needed with an instance id.' },
  type: { schema: text({ max: 128 }), description: 'Only this type.' },
  state: {
    schema: list(choice(finalStates)),
    description: 'Only these states. Can be repeated. Default: FAILED and LOST.',
  },
  cause: causeOption,
  failure: listJobsOptions.failure,
  worker: { schema: text({ word: 'id' }), description: 'Only jobs that ended on this TaskTracker.' },
  ...sharedFilters,
  endedFrom: {
    ...time,
    description:
      'Only jobs that ended at this time or later: 2026-12-31T23:00:00Z, -12h, now, or milliseconds since 1970.',
  },
  endedBefore: { ...time, description: 'Only jobs that ended before this time.' },
  all: { schema: bool(), default: false, description: 'All jobs of the group that ended as FAILED or LOST.' },
  payload: { schema: verbatim({ max: 1_048_576 }), description: 'New payload, in place of the one that the jobs had.' },
  payloadFile: { schema: path('file'), description: 'File with the new payload. Use - for standard input.' },
  ...coverageOptions,
  limit: { schema: int({ min: 1 }), description: 'Maximum number of jobs to run again, oldest first.' },
  skipRepaired: {
    schema: negatable(),
    default: true,
    description:
      'With a filter: leaves out, and names, the failed runs of a schedule that has succeeded since, and those whose task was submitted again.',
  },
  fromStart: {
    schema: bool(),
    default: false,
    description:
      'Repeats everything, also the work that is done, with new idempotency keys. This is the default for a run that has succeeded.',
  },
  onlyFailed: {
    schema: bool(),
    default: false,
    description:
      'Keeps the work that is done: checkpoints, signals, and succeeded steps, shards and parts. This is the default, except with a new payload and for a run that has succeeded.',
  },
  ...stepOptions,
  fromStep: {
    schema: list(text({ word: 'step' })),
    description:
      'Reruns these steps of a workflow, all later ones and the failed ones. Other results are kept. In a durable run, tries these failed steps again.',
  },
  succeededStep: {
    schema: list(text({ word: 'step' })),
    description: 'Marks these steps of a workflow as succeeded, and continues after them.',
  },
  skipStep: {
    schema: list(text({ word: 'step' })),
    description: 'Skips these steps of a workflow, and those that need their success.',
  },
  dryRun: { schema: bool(), default: false, description: 'Prints the jobs and the plan, and changes nothing.' },
  wait: { schema: bool(), default: false, description: 'Waits until the new run has ended. Only with an instance id.' },
  waitTimeout: { schema: duration(), default: '10m', description: 'Timeout of --wait.' },
} as const;

export const eraseOptions = {
  taskId: retryOptions.taskId,
  group: retryOptions.group,
  type: retryOptions.type,
  state: { ...retryOptions.state, description: 'Only these states. Can be repeated. Default: all final ones.' },
  endedFrom: retryOptions.endedFrom,
  endedBefore: retryOptions.endedBefore,
  dryRun: { schema: bool(), default: false, description: 'Prints the runs, and changes nothing.' },
} as const;

export const runNowOptions = {
  ...runOptions,
  inBackoff: {
    schema: bool(),
    default: false,
    description:
      'Starts the next attempt now for all jobs of the group that are waiting to be retried. Delayed and sleeping jobs keep waiting.',
  },
  type: { schema: text({ max: 128 }), description: 'Like --in-backoff, but only for jobs of this type.' },
  dryRun: {
    schema: bool(),
    default: false,
    description: 'Prints the jobs whose next attempt would start now, and changes nothing.',
  },
} as const;

export const logsOptions = {
  ...runOptions,
  attempt: { schema: int({ min: 1 }), description: 'Only this attempt.' },
  follow: { schema: bool(), default: false, description: 'Prints new lines until the job has ended.' },
  last: { schema: int({ min: 1, max: 100_000 }), description: 'Number of lines to print from the end of the log.' },
  after: {
    schema: verbatim({ max: 128 }),
    description: 'Only the lines after the one with this cursor, which -o json prints. Leaves out the logs of steps.',
  },
} as const;

export const feedOptions = {
  ...runOptions,
  after: { schema: verbatim({ max: 128 }), description: 'Only the items after this cursor, which -o json prints.' },
} as const;

export const signalOptions = {
  ...runOptions,
  value: { schema: verbatim({ max: 65_536 }), description: 'Value of the signal, such as JSON. At most 64 KiB.' },
} as const;

export const messageOptions = {
  ...runOptions,
  value: { ...signalOptions.value, description: 'Value of the message, such as JSON. At most 64 KiB.' },
  messageId: {
    schema: verbatim({ max: 128 }),
    description: 'Id for deduplication: the run ignores a second message with the same name and id. Default: a new id.',
  },
} as const;
