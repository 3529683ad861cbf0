import { command, type CommandSet } from '../../command.ts';

/** `lts calendar`, beside the commands that every kind of the catalog has. */
export const calendarCommands: CommandSet = {
  nouns: { calendar: 'Working days and holidays for schedules: list, get, month, delete. Define them with lts apply.' },
  commands: [
    command({
      path: ['calendar', 'month'],
      description: 'Shows which days and hours of a month are open, and why.',
      arguments: [
        { name: 'name', required: true, description: 'Name of the calendar.' },
        { name: 'month', required: false, description: 'Month, such as 2026-10. Default: the present one in UTC.' },
      ],
      options: {},
      examples: ['lts calendar month cn-work 2026-10'],
      exits: ['notFound'],
      handler: async () => (await import('./show-month.ts')).showMonth,
    }),
  ],
};
