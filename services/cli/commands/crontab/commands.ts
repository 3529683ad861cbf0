import { command, type CommandSet } from '../../command.ts';
import { importCrontabOptions } from './options.ts';

/** `lts import crontab`: turns the entries of a crontab into schedules for agents. */
export const crontabCommands: CommandSet = {
  nouns: {},
  commands: [
    command({
      path: ['import', 'crontab'],
      description: 'Creates a schedule for each entry of a crontab, and prints the result of each line.',
      arguments: [
        {
          name: 'file',
          required: false,
          description: 'File of the crontab, or - for standard input. Default: what crontab -l prints.',
        },
      ],
      options: importCrontabOptions,
      examples: [
        'lts import crontab --group ops --dry-run',
        'lts import crontab /etc/crontab --group ops --node web-1',
      ],
      exits: [],
      exitMeanings: { failed: 'A line was not imported, or the command failed.' },
      handler: async () => (await import('./import-crontab.ts')).importCrontab,
    }),
  ],
};
