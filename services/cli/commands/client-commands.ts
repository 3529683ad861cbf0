import type { ClientCommand, CommandSet } from '../command.js';
import { accessCommands } from './access/commands.js';
import { alertCommands } from './alert/commands.js';
import { auditCommands } from './audit/commands.js';
import { calendarCommands } from './calendar/commands.js';
import { catalogCommands } from './catalog/commands.js';
import { clusterCommands } from './cluster/commands.js';
import { crontabCommands } from './crontab/commands.js';
import { definitionCommands } from './definitions/commands.js';
import { importCommands } from './import/commands.js';
import { jobCommands } from './job/commands.js';
import { nodeCommands } from './node/commands.js';
import { outboxCommands } from './outbox/commands.js';
import { queueCommands } from './queue/commands.js';
import { scheduleCommands } from './schedule/commands.js';
import { statisticsCommands } from './statistics/commands.js';
import { storeNoun } from './store/commands.js';
import { undeliveredCommands } from './undelivered/commands.js';
import { userCommands } from './user/commands.js';
import { workflowCommands } from './workflow/commands.js';

/** The command sets in the order of `lts --help`. */
const sets: readonly CommandSet[] = [
  jobCommands,
  workflowCommands,
  definitionCommands,
  statisticsCommands,
  scheduleCommands,
  nodeCommands,
  queueCommands,
  clusterCommands,
  catalogCommands,
  calendarCommands,
  alertCommands,
  undeliveredCommands,
  outboxCommands,
  accessCommands,
  auditCommands,
  userCommands,
  importCommands,
  crontabCommands,
];

/** All commands except those of service/ and store/. */
export const clientCommands: readonly ClientCommand[] = sets.flatMap((set) => set.commands);

/** Help text of each first word that has subcommands. */
export const nouns: Readonly<Record<string, string>> = {
  ...Object.fromEntries(sets.flatMap((set) => Object.entries(set.nouns))),
  store: storeNoun,
};
