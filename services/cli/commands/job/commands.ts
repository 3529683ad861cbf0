import { type ArgumentSpec, command, type CommandSet } from '../../command.ts';
import { waitMeanings } from '../../exit-codes.ts';
import { submitOptions } from '../../job-input/submit-options.ts';
import { runOptions } from '../../options/common-options.ts';
import {
  cancelOptions,
  eraseOptions,
  listJobsOptions,
  feedOptions,
  logsOptions,
  retryOptions,
  runNowOptions,
  messageOptions,
  signalOptions,
} from './options.ts';
import { jobHeadings, retryHeadings } from '../../help/headings.ts';

const instanceId: ArgumentSpec = {
  name: 'instance-id',
  required: false,
  description:
    'Id of the run, as lts job submit printed it. Or give --task-id and --group for the newest run of a task.',
};

/** `lts job`: commands on single jobs and their runs. */
export const jobCommands: CommandSet = {
  nouns: {
    job: 'Jobs: submit, get, list, cancel, retry, erase, run-now, signal, message, logs, explain.',
  },
  commands: [
    command({
      path: ['job', 'submit'],
      headings: jobHeadings,
      description: 'Submits a job or a schedule, or a batch from a file.',
      arguments: [],
      options: submitOptions,
      examples: [
        'lts job submit --task-id hello --group demo --type echo --payload hi --wait',
        'lts job submit --task-id mail --group demo --json \'{"user":7}\' --delay 5s',
        'lts job submit --task-id report --group demo --cron "0 3 * * *"',
        'lts job submit --file jobs.jsonl -o json',
      ],
      exits: [],
      exitMeanings: {
        ...waitMeanings,
        refused:
          'The server refused a job, for example because of a value, a full disk or a full backlog. With --fail-on-duplicate, a job may have been a duplicate.',
      },
      handler: async () => (await import('./submit-job.ts')).submitJob,
    }),
    command({
      path: ['job', 'get'],
      description: 'Shows one job with its attempts.',
      arguments: [instanceId],
      options: runOptions,
      examples: ['lts job get --task-id hello --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./get-job.ts')).getJob,
    }),
    command({
      path: ['job', 'list'],
      description: 'Lists jobs, newest first.',
      arguments: [],
      options: listJobsOptions,
      examples: ['lts job list --group demo --state READY,EXECUTING'],
      exits: [],
      handler: async () => (await import('./list-jobs.ts')).listJobs,
    }),
    command({
      path: ['job', 'cancel'],
      description:
        'Cancels a waiting job, or asks the worker of a running job to stop it. With filters, cancels all matching jobs of a group or a task.',
      arguments: [{ ...instanceId, description: 'Id of the run to cancel.' }],
      options: cancelOptions,
      examples: [
        'lts job cancel --task-id hello --group demo',
        'lts job cancel --task-id nightly --group demo --state EXECUTING',
        'lts job cancel --group demo --type report --state WAITING,READY --dry-run',
      ],
      exits: ['notFound'],
      handler: async () => (await import('./cancel-job.ts')).cancelJob,
    }),
    command({
      path: ['job', 'retry'],
      description:
        'Retries a run that has ended, or all failed runs of a group that match the filters, and keeps the work that is done. Repeating the command does not retry the same run twice.',
      arguments: [{ ...instanceId, description: 'Id of the ended run. Or give filters for several runs.' }],
      options: retryOptions,
      headings: retryHeadings,
      examples: [
        'lts job retry 01a22c97-41e6-7000-9f81-ecd9429bf152',
        'lts job retry --group demo --type report --from -12h --dry-run',
      ],
      exits: ['notFound'],
      exitMeanings: {
        ...waitMeanings,
        refused: 'A job was not run again. The output says why.',
      },
      handler: async () => (await import('./retry-jobs.ts')).retryJobs,
    }),
    command({
      path: ['job', 'erase'],
      description:
        'Erases the payload, results and logs of an ended run permanently, or of all runs of a group that match the filters.',
      arguments: [{ ...instanceId, description: 'Id of the ended run. Or give filters for several runs.' }],
      options: eraseOptions,
      examples: [
        'lts job erase 01a22c97-41e6-7000-9f81-ecd9429bf152',
        'lts job erase --group demo --task-id hello --dry-run',
      ],
      exits: ['notFound'],
      exitMeanings: { refused: 'The server refused the request, or runs were spared for work that has not ended.' },
      handler: async () => (await import('./erase-jobs.ts')).eraseJobs,
    }),
    command({
      path: ['job', 'run-now'],
      description:
        'Makes a waiting job ready now, ahead of all others, and shows why it still waits. With --in-backoff or --type, does so for all jobs of a group that wait for their next attempt.',
      arguments: [instanceId],
      options: runNowOptions,
      examples: [
        'lts job run-now --task-id report --group demo',
        'lts job run-now --group demo --in-backoff --dry-run',
      ],
      exits: ['notFound'],
      handler: async () => (await import('./run-now.ts')).runNow,
    }),
    command({
      path: ['job', 'signal'],
      description:
        'Sends a signal to a live job. The signal is stored, and completes the steps that wait for it now or later. It wakes a sleeping job, but does not end a durable sleep.',
      arguments: [instanceId, { name: 'name', required: false, description: 'Name of the signal. Required.' }],
      options: signalOptions,
      examples: [
        'lts job signal 01a22c97-41e6-7000-9f81-ecd9429bf152 paid',
        'lts job signal --task-id order-7 --group shop paid --value \'{"amount":120}\'',
      ],
      exits: ['notFound'],
      handler: async () => (await import('./signal-job.ts')).signalJob,
    }),
    command({
      path: ['job', 'message'],
      description:
        'Sends a message to a live durable run. The run receives the messages with one name in order, each once.',
      arguments: [instanceId, { name: 'name', required: false, description: 'Name of the message. Required.' }],
      options: messageOptions,
      examples: ['lts job message --task-id cart-7 --group shop item --value tea --message-id click-1'],
      exits: ['notFound'],
      handler: async () => (await import('./signal-job.ts')).sendMessage,
    }),
    command({
      path: ['job', 'logs'],
      description:
        'Prints the lines that the runner of a job logged. For a workflow, also those of each step, unless --attempt is given.',
      arguments: [instanceId],
      options: logsOptions,
      examples: ['lts job logs --task-id hello --group demo --follow'],
      exits: ['notFound'],
      handler: async () => (await import('./show-logs.ts')).showLogs,
    }),
    command({
      path: ['job', 'feed'],
      description: 'Prints the values that the runner of a job emits, until the job has ended.',
      arguments: [instanceId],
      options: feedOptions,
      examples: ['lts job feed --task-id hello --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./show-feed.ts')).showFeed,
    }),
    command({
      path: ['job', 'explain'],
      description: 'Shows why a job does not run.',
      arguments: [instanceId],
      options: runOptions,
      examples: ['lts job explain --task-id hello --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./explain-job.ts')).explainJob,
    }),
  ],
};
