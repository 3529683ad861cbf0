import type { ClientCommand, CommandSet } from '../command.ts';
import { storeNoun } from './store/commands.ts';

/** The command sets in the order of `lts --help`, each with the first words of its commands. */
export const commandSets: readonly { words: readonly string[]; load: () => Promise<CommandSet> }[] = [
  { words: ['job'], load: async () => (await import('./job/commands.ts')).jobCommands },
  { words: ['workflow', 'step'], load: async () => (await import('./workflow/commands.ts')).workflowCommands },
  { words: ['apply', 'export'], load: async () => (await import('./definitions/commands.ts')).definitionCommands },
  { words: ['failure', 'type'], load: async () => (await import('./statistics/commands.ts')).statisticsCommands },
  { words: ['schedule'], load: async () => (await import('./schedule/commands.ts')).scheduleCommands },
  { words: ['node'], load: async () => (await import('./node/commands.ts')).nodeCommands },
  { words: ['queue', 'key'], load: async () => (await import('./queue/commands.ts')).queueCommands },
  { words: ['cluster'], load: async () => (await import('./cluster/commands.ts')).clusterCommands },
  {
    words: ['calendar', 'channel', 'alert', 'silence', 'handler'],
    load: async () => (await import('./catalog/commands.ts')).catalogCommands,
  },
  { words: ['calendar'], load: async () => (await import('./calendar/commands.ts')).calendarCommands },
  { words: ['problem', 'alert'], load: async () => (await import('./alert/commands.ts')).alertCommands },
  {
    words: ['failstore', 'feedback'],
    load: async () => (await import('./undelivered/commands.ts')).undeliveredCommands,
  },
  { words: ['outbox'], load: async () => (await import('./outbox/commands.ts')).outboxCommands },
  { words: ['access', 'token'], load: async () => (await import('./access/commands.ts')).accessCommands },
  { words: ['audit'], load: async () => (await import('./audit/commands.ts')).auditCommands },
  { words: ['user', 'login'], load: async () => (await import('./user/commands.ts')).userCommands },
  { words: ['import'], load: async () => (await import('./import/commands.ts')).importCommands },
  { words: ['import'], load: async () => (await import('./crontab/commands.ts')).crontabCommands },
];

export interface ClientTables {
  /** Commands other than those of service/ and store/. */
  clientCommands: readonly ClientCommand[];
  /** Help text of each first word that has subcommands. */
  nouns: Readonly<Record<string, string>>;
}

/** Loads the commands that begin with this word, or without one all of them. */
export async function loadClientCommands(first?: string): Promise<ClientTables> {
  const needed = commandSets.filter(({ words }) => first === undefined || words.includes(first));
  const sets = await Promise.all(needed.map(({ load }) => load()));
  return {
    clientCommands: sets.flatMap((set) => set.commands).filter(({ path }) => first === undefined || path[0] === first),
    nouns: { ...Object.fromEntries(sets.flatMap((set) => Object.entries(set.nouns))), store: storeNoun },
  };
}
