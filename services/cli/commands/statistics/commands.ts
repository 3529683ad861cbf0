import { command, type CommandSet } from '../../command.ts';
import { dismissFailuresOptions, listFailuresOptions, listTypesOptions } from './options.ts';

/** `lts failure` and `lts type`: statistics over many runs. */
export const statisticsCommands: CommandSet = {
  nouns: {
    failure: 'Why jobs failed, with one line for each cause: list, dismiss.',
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
      handler: async () => (await import('./list-failures.ts')).listFailures,
    }),
    command({
      path: ['failure', 'dismiss'],
      description:
        'Marks one failed run, or all failed runs of a group that match the filters, as needing no retry. Dismissed failures no longer count as problems, and a retry by filter skips them.',
      arguments: [
        {
          name: 'instance-id',
          required: false,
          description: 'Id of the failed run. Or give filters for several runs.',
        },
      ],
      options: dismissFailuresOptions,
      examples: [
        'lts failure dismiss 01a22c97-41e6-7000-9f81-ecd9429bf152 --note "the address does not exist"',
        'lts failure dismiss --group demo --cause 5f2b0c1d9e8a7b64 --dry-run',
      ],
      exits: ['notFound'],
      handler: async () => (await import('./dismiss-failures.ts')).dismissFailures,
    }),
    command({
      path: ['type', 'list'],
      description: 'Lists types of jobs with their runs, failures and durations, those with the most failures first.',
      arguments: [],
      options: listTypesOptions,
      examples: ["lts type list --group 'etl-*' --from -1h"],
      exits: [],
      handler: async () => (await import('./list-types.ts')).listTypes,
    }),
  ],
};
