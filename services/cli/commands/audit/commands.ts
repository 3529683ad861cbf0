import { command, type CommandSet } from '../../command.ts';
import { exportAuditOptions, listAuditOptions } from './options.ts';

/** `lts audit`: commands that read the audit trail. */
export const auditCommands: CommandSet = {
  nouns: {
    audit: 'Who changed what: list, export.',
  },
  commands: [
    command({
      path: ['audit', 'list'],
      description: 'Shows who changed what, newest first. Submitted jobs are counted by caller and minute.',
      arguments: [],
      options: listAuditOptions,
      examples: ['lts audit list --group demo --from -12h', 'lts audit list --call DeleteSchedule'],
      exits: [],
      handler: async () => (await import('./audit.ts')).listAudit,
    }),
    command({
      path: ['audit', 'export'],
      description: 'Prints all matching changes, newest first, as one JSON object a line.',
      arguments: [],
      options: exportAuditOptions,
      examples: ['lts audit export --from -30d > audit.jsonl'],
      exits: [],
      handler: async () => (await import('./audit.ts')).exportAudit,
    }),
  ],
};
