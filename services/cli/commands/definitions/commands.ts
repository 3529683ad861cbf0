import { catalogKinds } from '../../../../shared/catalog/kinds.ts';
import { command, type CommandSet } from '../../command.ts';
import { applyOptions, exportOptions } from './options.ts';

const plurals = catalogKinds.map(({ plural }) => plural).join(', ');
const lists = catalogKinds.map(({ list }) => list).join(', ');

/** `lts apply` and `lts export`: commands that keep schedules and limits in files. */
export const definitionCommands: CommandSet = {
  nouns: {},
  commands: [
    command({
      path: ['apply'],
      description: `Creates and updates schedules, group limits, ${plurals} from files, and shows the changes. Safe to repeat.`,
      arguments: [
        {
          name: 'file',
          required: false,
          variadic: true,
          description: `YAML or JSON files with the lists jobs, groups, ${lists}. Use - for standard input.`,
        },
      ],
      options: applyOptions,
      short: { file: '-f' },
      examples: [
        'lts apply nightly.yaml --dry-run',
        'lts apply jobs/*.yaml --prune',
        'lts apply billing.yaml --owner billing-api --revision 412 --prune',
        'lts apply -f billing.yaml,etl.yaml',
      ],
      exits: [],
      exitMeanings: { failed: 'A definition could not be applied, or the command failed.' },
      handler: async () => (await import('./apply.ts')).apply,
    }),
    command({
      path: ['export'],
      description: `Prints schedules, limits of groups, ${plurals} as a file for lts apply.`,
      arguments: [],
      options: exportOptions,
      examples: ["lts export --group 'etl-*' > etl.yaml"],
      exits: [],
      handler: async () => (await import('./export.ts')).exportDefinitions,
    }),
  ],
};
