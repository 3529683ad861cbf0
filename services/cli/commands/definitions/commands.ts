import { bool, list, path } from '../../../../shared/config/kinds.js';
import { type ClientCommand, command } from '../../command.js';
import { groupsOption } from '../../options/group-filter.js';

export const applyOptions = {
  file: {
    schema: list(path('file')),
    default: [],
    description: 'The same files, separated by commas.',
  },
  dryRun: { schema: bool(), default: false, description: 'Only shows what would change.' },
  prune: {
    schema: bool(),
    default: false,
    description:
      'Deletes schedules that no file has, in the groups that the files name. Deletes nothing if an entry fails.',
  },
} as const;

export const exportOptions = { group: groupsOption } as const;

/** Commands that keep schedules and limits in files. */
export const definitionCommands: readonly ClientCommand[] = [
  command({
    path: ['apply'],
    description: 'Makes schedules and limits of groups what files say, and shows what changes. Can be repeated.',
    arguments: [
      {
        name: 'file',
        required: false,
        variadic: true,
        description: 'YAML or JSON files with the lists jobs and groups. Use - for standard input.',
      },
    ],
    options: applyOptions,
    short: { file: '-f' },
    examples: [
      'lts apply nightly.yaml --dry-run',
      'lts apply jobs/*.yaml --prune',
      'lts apply -f billing.yaml,etl.yaml',
    ],
    exits: [],
    handler: async () => (await import('./apply.js')).apply,
  }),
  command({
    path: ['export'],
    description: 'Prints schedules and limits of groups as a file for lts apply.',
    arguments: [],
    options: exportOptions,
    examples: ["lts export --group 'etl-*' > etl.yaml"],
    exits: [],
    handler: async () => (await import('./export.js')).exportDefinitions,
  }),
];
