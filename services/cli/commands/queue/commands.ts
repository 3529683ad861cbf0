import { command, type CommandSet } from '../../command.js';
import { queueLimitOptions, queueOptions } from './options.js';

/** `lts queue`: commands on the queues and limits of groups. */
export const queueCommands: CommandSet = {
  nouns: {
    queue: 'Queues of the groups: list, limit, pause, resume.',
  },
  commands: [
    command({
      path: ['queue', 'list'],
      description:
        'Shows for each group how many jobs wait, are ready and run, and how many results are not delivered yet.',
      arguments: [],
      options: queueOptions,
      examples: [],
      exits: [],
      handler: async () => (await import('./list-queues.js')).listQueues,
    }),
    command({
      path: ['queue', 'limit'],
      description: 'Sets limits of a group; the value none removes a limit. Without options, shows the limits.',
      arguments: [{ name: 'group', required: true, description: 'node_group to limit.' }],
      options: queueLimitOptions,
      examples: [
        'lts queue limit demo --max-running 10 --starts-per-second 0.5',
        'lts queue limit demo --backlog none',
      ],
      exits: [],
      handler: async () => (await import('./limit-queue.js')).limitQueue,
    }),
    command({
      path: ['queue', 'pause'],
      description: 'Starts no more jobs of a group. Running ones continue, new ones are accepted, and all limits stay.',
      arguments: [{ name: 'group', required: true, description: 'node_group to pause.' }],
      options: {},
      examples: ['lts queue pause demo'],
      exits: [],
      handler: async () => (await import('./limit-queue.js')).pauseQueue(true),
    }),
    command({
      path: ['queue', 'resume'],
      description: 'Starts the jobs of a paused group again, within its limits.',
      arguments: [{ name: 'group', required: true, description: 'node_group to resume.' }],
      options: {},
      examples: ['lts queue resume demo'],
      exits: [],
      handler: async () => (await import('./limit-queue.js')).pauseQueue(false),
    }),
  ],
};
