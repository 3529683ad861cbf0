import type { ClientCommand, CommandSet } from '../command.ts';
import { accessCommands } from './access/commands.ts';
import { alertCommands } from './alert/commands.ts';
import { auditCommands } from './audit/commands.ts';
import { calendarCommands } from './calendar/commands.ts';
import { catalogCommands } from './catalog/commands.ts';
import { clusterCommands } from './cluster/commands.ts';
import { crontabCommands } from './crontab/commands.ts';
import { definitionCommands } from './definitions/commands.ts';
import { importCommands } from './import/commands.ts';
import { jobCommands } from './job/commands.ts';
import { nodeCommands } from './node/commands.ts';
import { outboxCommands } from './outbox/commands.ts';
import { queueCommands } from './queue/commands.ts';
import { scheduleCommands } from './schedule/commands.ts';
import { statisticsCommands } from './statistics/commands.ts';
import { storeNoun } from './store/commands.ts';
import { undeliveredCommands } from './undelivered/commands.ts';
import { userCommands } from './user/commands.ts';
import { workflowCommands } from './workflow/commands.ts';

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
