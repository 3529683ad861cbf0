import { command, type CommandSet } from '../../command.ts';
import { failStoreListOptions, feedbackListOptions, feedbackResendOptions } from './options.ts';

/** `lts failstore` and `lts feedback`: commands on jobs and results that await delivery. */
export const undeliveredCommands: CommandSet = {
  nouns: {
    failstore: 'Jobs and cancels that the gateway keeps on its disk: list, resend.',
    feedback: 'Results that are not delivered yet to JobClients: list, resend.',
  },
  commands: [
    command({
      path: ['failstore', 'list'],
      description: 'Lists the requests that the gateway keeps on its disk because no tracker has accepted them.',
      arguments: [],
      options: failStoreListOptions,
      examples: ['lts failstore list --dead'],
      exits: [],
      handler: async () => (await import('./fail-store.ts')).listFailStore,
    }),
    command({
      path: ['failstore', 'resend'],
      description: 'Sends the entries of a FailStore again that a tracker has permanently refused (dead entries).',
      arguments: [
        {
          name: 'entry-id',
          required: false,
          variadic: true,
          description: 'Entries to send again. Default: all dead ones.',
        },
      ],
      options: {},
      examples: ['lts failstore resend'],
      exits: ['notFound'],
      handler: async () => (await import('./fail-store.ts')).resendFailStore,
    }),
    command({
      path: ['feedback', 'list'],
      description: 'Lists results that are not delivered yet to JobClients.',
      arguments: [],
      options: feedbackListOptions,
      examples: ['lts feedback list --dead'],
      exits: [],
      handler: async () => (await import('./feedback.ts')).listFeedback,
    }),
    command({
      path: ['feedback', 'resend'],
      description: 'Delivers dead results again: those whose delivery failed 20 times.',
      arguments: [
        {
          name: 'feedback-id',
          required: false,
          variadic: true,
          description: 'Results to deliver again. Or give --submit-group for all dead ones of a group.',
        },
      ],
      options: feedbackResendOptions,
      examples: ['lts feedback resend --submit-group shop'],
      exits: ['notFound'],
      handler: async () => (await import('./feedback.ts')).resendFeedback,
    }),
  ],
};
