import { agentSettings } from '../../../task-tracker/config.js';
import { type ClientCommand, command } from '../../command.js';
import { importCrontabOptions } from './options.js';
import { service } from '../service/service-command.js';

/** Runs jobs that need no code of the user. */
export const agentService = service({
  name: 'agent',
  description: 'Runs scripts, calls and workflows for the jobs of one group, without a module of runners.',
  settings: agentSettings,
  verb: 'works as',
  load: async () => (await import('../../../task-tracker/app.js')).startAgent,
});

/** Brings the work of a host to its agent. */
export const importCommand: ClientCommand = command({
  path: ['import', 'crontab'],
  description: 'Makes a schedule of each entry of a crontab, and says what became of each line.',
  arguments: [
    {
      name: 'file',
      required: false,
      description: 'File of the crontab, or - for standard input. Default: what crontab -l prints.',
    },
  ],
  options: importCrontabOptions,
  examples: ['lts import crontab --group ops --dry-run', 'lts import crontab /etc/crontab --group ops --node web-1'],
  exits: [],
  handler: async () => (await import('./import-crontab.js')).importCrontab,
});
