import { bool, text } from '../../../../shared/config/kinds.ts';

export const importCrontabOptions = {
  group: { schema: text(), required: true, description: 'Group whose agents run the entries.' },
  node: {
    schema: text({ word: 'id' }),
    description: 'Node of the agent that runs the entries, usually the one on this host. Default: any of the group.',
  },
  user: {
    schema: text({ word: 'user' }),
    description: 'User whose crontab it is, and who runs the entries. Default: the user of the agent.',
  },
  system: {
    schema: bool(),
    default: false,
    description:
      'Reads a user before each command, as /etc/crontab and the files of /etc/cron.d have. This is the default for those files.',
  },
  zone: {
    schema: text({ max: 64, word: 'zone' }),
    description: 'Time zone of the entries, unless the crontab sets CRON_TZ. Default: that of this host.',
  },
  dryRun: {
    schema: bool(),
    default: false,
    description: 'Shows how each line would be imported, and changes nothing.',
  },
} as const;
