import { databaseSettings } from '../../../job-client/relay/config.ts';
import { command, type CommandSet } from '../../command.ts';
import { outboxResendOptions, outboxStatusOptions } from './options.ts';

/** `lts outbox`: commands on the table of jobs in an application's database. Only `retire` calls a server. */
export const outboxCommands: CommandSet = {
  nouns: { outbox: 'The table of jobs in the database of an application: schema, status, resend, move, retire.' },
  commands: [
    command({
      path: ['outbox', 'schema'],
      description: 'Prints the SQL that creates the table lts_submit, for the migrations of an application.',
      arguments: [{ name: 'database', required: true, description: 'postgres, mysql, mariadb or sqlite.' }],
      options: {},
      examples: ['lts outbox schema postgres'],
      exits: [],
      hasCallExits: false,
      handler: async () => (await import('./outbox.ts')).printSchema,
    }),
    command({
      path: ['outbox', 'status'],
      description: 'Counts the rows that wait for a relay, and lists the refused ones with their errors.',
      arguments: [],
      options: outboxStatusOptions,
      examples: ['lts outbox status --from postgres://shop@db/shop'],
      exits: [],
      hasCallExits: false,
      exitMeanings: {
        refused: 'The database has no table lts_submit, or its URL or password file cannot be used.',
        unavailable: 'The database could not be reached, or a statement failed.',
      },
      handler: async () => (await import('./outbox.ts')).showStatus,
    }),
    command({
      path: ['outbox', 'resend'],
      description: 'Queues refused rows again, so that a relay submits them. Fix the cause of the refusal first.',
      arguments: [
        {
          name: 'seq',
          required: false,
          variadic: true,
          description: 'Numbers of the rows. Default: all refused ones.',
        },
      ],
      options: outboxResendOptions,
      examples: ['lts outbox resend 17 18 --from postgres://shop@db/shop'],
      exits: [],
      hasCallExits: false,
      exitMeanings: {
        notFound: 'No refused row has one of the given numbers.',
        refused:
          'A row needs --new-ids, the database has no table lts_submit, or its URL or password file cannot be used.',
        unavailable: 'The database could not be reached, or a statement failed.',
      },
      handler: async () => (await import('./outbox.ts')).resendRows,
    }),
    command({
      path: ['outbox', 'move'],
      description: 'Moves the rows of the former table lts_outbox to lts_submit, in their order and with their ids.',
      arguments: [],
      options: databaseSettings,
      examples: ['lts outbox move --from postgres://shop@db/shop'],
      exits: [],
      hasCallExits: false,
      exitMeanings: {
        refused: 'The database has no table lts_submit, or its URL or password file cannot be used.',
        unavailable: 'The database could not be reached, or a statement failed.',
      },
      handler: async () => (await import('./outbox.ts')).moveRows,
    }),
    command({
      path: ['outbox', 'retire'],
      description: 'Ends the problems of an outbox that no relay is to read any more. It changes no row.',
      arguments: [{ name: 'name', required: true, description: 'Name of the outbox, as lts problem list shows it.' }],
      options: {},
      examples: ['lts outbox retire db:5432/shop'],
      exits: ['notFound'],
      handler: async () => (await import('./retire-outbox.ts')).retireOutbox,
    }),
  ],
};
