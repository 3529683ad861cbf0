import { command, type CommandSet } from '../../command.js';
import { listFailuresOptions, listTypesOptions } from './options.js';

/** `lts failure` and `lts type`: statistics over many runs. */
export const statisticsCommands: CommandSet = {
  nouns: {
    failure: 'Why jobs failed, with one line for each cause: list.',
    type: 'Types of jobs, with how many ran, failed, waited and how long: list.',
  },
  commands: [
    command({
      path: ['failure', 'list'],
      description:
        'Lists why jobs failed, the newest cause first. Messages that differ only in numbers, ids and names count as one.',
      arguments: [],
      options: listFailuresOptions,
      examples: ['lts failure list --from -12h', 'lts job retry --group demo --cause 5f2b0c1d9e8a7b64 --dry-run'],
      exits: [],
      handler: async () => (await import('./list-failures.js')).listFailures,
    }),
    command({
      path: ['type', 'list'],
      description: 'Lists types of jobs with their runs, failures and durations, those with the most failures first.',
      arguments: [],
      options: listTypesOptions,
      examples: ["lts type list --group 'etl-*' --from -1h"],
      exits: [],
      handler: async () => (await import('./list-types.js')).listTypes,
    }),
  ],
};
