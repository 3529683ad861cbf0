import { command, type CommandSet } from '../../command.ts';
import { problemOptions, setupOptions, silenceOptions } from './options.ts';

/** Time for a test notice, which may take 10 s by itself. */
const testTimeout = '20s';

/** `lts problem` and `lts alert`: the open problems, and the notices about them. */
export const alertCommands: CommandSet = {
  nouns: {
    problem: 'Problems of the cluster: list.',
    alert: 'Alert rules and notices: setup, test, silence, history, list, get, delete.',
  },
  commands: [
    command({
      path: ['problem', 'list'],
      description: 'Lists the open problems, the worst first. Exits with 1 if one is critical and not silenced.',
      arguments: [],
      options: problemOptions,
      examples: ['lts problem list'],
      exits: [],
      exitMeanings: {
        ok: 'There is no critical problem, or each one is silenced.',
        failed: 'A problem is critical and not silenced, or the command failed.',
      },
      handler: async () => (await import('./list-problems.ts')).listProblems,
    }),
    command({
      path: ['alert', 'setup'],
      description:
        'Creates or replaces a channel and sends a test. From then on it gets the built-in problems (rule "all") and failed jobs (rule "failed").',
      arguments: [{ name: 'channel', required: true, description: 'Name of the channel.' }],
      options: setupOptions,
      examples: [
        'lts alert setup ops --format mail --url smtp://lts:password@mail.example.com:587 --mail-to ops@example.com',
        "lts alert setup chat --format slack --url '{{secret.slack}}'",
      ],
      timeout: testTimeout,
      exits: [],
      exitMeanings: { failed: 'The test notice was not delivered, or the command failed.' },
      handler: async () => (await import('./channels.ts')).setUpChannel,
    }),
    command({
      path: ['alert', 'test'],
      description: 'Sends a test notice through a channel. Exits with 1 if it is not delivered.',
      arguments: [{ name: 'channel', required: true, description: 'Name of the channel.' }],
      options: {},
      examples: ['lts alert test ops'],
      timeout: testTimeout,
      exits: ['notFound'],
      exitMeanings: { failed: 'The test notice was not delivered, or the command failed.' },
      handler: async () => (await import('./channels.ts')).testChannel,
    }),
    command({
      path: ['alert', 'silence'],
      description:
        'Suppresses notices about matching problems for a given time. Repeat the command to change when the silence ends.',
      arguments: [
        { name: 'kind', required: false, description: 'Kind of the problems, such as NO_WORKER. Default: all.' },
      ],
      options: silenceOptions,
      examples: ["lts alert silence NO_WORKER --group etl --for 2h --reason 'moving the workers'"],
      exits: [],
      handler: async () => (await import('./silence.ts')).silenceProblems,
    }),
    command({
      path: ['alert', 'history'],
      description: 'Lists the last 20 notices of each channel, with the error of those that could not be delivered.',
      arguments: [],
      options: {},
      examples: ['lts alert history'],
      exits: [],
      handler: async () => (await import('./channels.ts')).listNotices,
    }),
  ],
};
