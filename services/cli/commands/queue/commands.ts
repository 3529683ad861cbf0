import { command, type CommandSet } from '../../command.ts';
import {
  keyLimitOptions,
  keyListOptions,
  keyPauseOptions,
  queueLimitOptions,
  pauseOptions,
  queueOptions,
  resumeOptions,
} from './options.ts';

const groupArgument = { name: 'group', required: true, description: 'Group that has the key.' };
const keyArguments = [
  groupArgument,
  { name: 'key', required: true, description: 'Key, as given in the limit_key of its jobs.' },
];

/** `lts queue` and `lts key`: commands on the queues and limits of groups, and on their keys. */
export const queueCommands: CommandSet = {
  nouns: {
    queue: 'Groups of workers and their queues: list, limit, pause, resume.',
    key: 'Limit keys, such as customers or tenants: list, limit, pause, resume.',
  },
  commands: [
    command({
      path: ['queue', 'list'],
      description:
        'Shows for each group how many jobs wait, are ready and run, and how many results are not delivered yet.',
      arguments: [],
      options: queueOptions,
      examples: ['lts queue list'],
      exits: [],
      handler: async () => (await import('./list-queues.ts')).listQueues,
    }),
    command({
      path: ['queue', 'limit'],
      description: 'Sets limits of a group; the value none removes a limit. Without options, shows the limits.',
      arguments: [{ name: 'group', required: true, description: 'Group to limit.' }],
      options: queueLimitOptions,
      examples: [
        'lts queue limit demo --max-running 10 --starts-per-second 0.5',
        'lts queue limit demo --backlog none',
        'lts queue limit demo --type bank --max-running 4',
        'lts queue limit demo --key-max-running 2 --key-starts-per-second 10',
      ],
      exits: [],
      handler: async () => (await import('./limit-queue.ts')).limitQueue,
    }),
    command({
      path: ['queue', 'pause'],
      description:
        'Pauses a group, so that none of its jobs start. Running jobs continue, new jobs are accepted, and limits are kept.',
      arguments: [{ name: 'group', required: false, description: 'Group to pause. Or give --all.' }],
      options: pauseOptions,
      examples: ['lts queue pause demo', 'lts queue pause demo --type bank', 'lts queue pause --all --for 30m'],
      exits: [],
      handler: async () => (await import('./pause-queue.ts')).pauseQueue,
    }),
    command({
      path: ['queue', 'resume'],
      description: 'Starts the jobs of a paused group again, within its limits.',
      arguments: [{ name: 'group', required: false, description: 'Group to resume. Or give --all.' }],
      options: resumeOptions,
      examples: ['lts queue resume demo'],
      exits: [],
      handler: async () => (await import('./pause-queue.ts')).resumeQueue,
    }),
    command({
      path: ['key', 'list'],
      description:
        'Shows keys of a group with their jobs and limits, starting with the keys that have the most waiting jobs.',
      arguments: [groupArgument],
      options: keyListOptions,
      examples: ['lts key list demo'],
      exits: [],
      handler: async () => (await import('./keys.ts')).listKeys,
    }),
    command({
      path: ['key', 'limit'],
      description:
        'Overrides the limits for one key; the value none restores the limit of the group. Without options, shows the key.',
      arguments: keyArguments,
      options: keyLimitOptions,
      examples: ['lts key limit demo acme --max-running 50', 'lts key limit demo acme --clear'],
      exits: [],
      handler: async () => (await import('./keys.ts')).limitKey,
    }),
    command({
      path: ['key', 'pause'],
      description:
        'Pauses a key, so that none of its jobs start. Running jobs continue, new jobs are accepted, and limits are kept.',
      arguments: keyArguments,
      options: keyPauseOptions,
      examples: ['lts key pause demo acme', 'lts key pause demo acme --for 90m'],
      exits: [],
      handler: async () => (await import('./keys.ts')).pauseKey,
    }),
    command({
      path: ['key', 'resume'],
      description: 'Starts the jobs of a paused key again, within its limits.',
      arguments: keyArguments,
      options: {},
      examples: ['lts key resume demo acme'],
      exits: [],
      handler: async () => (await import('./keys.ts')).resumeKey,
    }),
  ],
};
