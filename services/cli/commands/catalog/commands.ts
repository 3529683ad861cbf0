import { catalogKinds, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { type ClientCommand, command, type CommandSet } from '../../command.ts';

const purposes: Readonly<Record<string, string>> = {
  channel: 'Destinations of alerts, such as mail, chat and webhooks',
  silence: 'Periods in which matching problems send no alerts',
  handler: 'Failure handlers, which run after a job has failed for good',
};

function commandsOf(kind: NamedKind): ClientCommand[] {
  const name = { name: 'name', required: true, description: `Name of the ${kind.name}.` };
  return [
    command({
      options: {},
      examples: [`lts ${kind.name} list`],
      path: [kind.name, 'list'],
      description: `Lists the ${kind.plural}.`,
      arguments: [{ name: 'prefix', required: false, description: 'Only names that begin with this text.' }],
      exits: [],
      handler: async () => (await import('./entries.ts')).listEntries(kind),
    }),
    command({
      options: {},
      examples: [`lts ${kind.name} get NAME`],
      path: [kind.name, 'get'],
      description: `Prints one of the ${kind.plural} as a file for lts apply.`,
      arguments: [name],
      exits: ['notFound'],
      handler: async () => (await import('./entries.ts')).getEntry(kind),
    }),
    command({
      options: {},
      examples: [`lts ${kind.name} delete NAME`],
      path: [kind.name, 'delete'],
      description: `Deletes one of the ${kind.plural}.`,
      arguments: [name],
      exits: ['notFound'],
      handler: async () => (await import('./entries.ts')).deleteEntry(kind),
    }),
  ];
}

/** `list`, `get` and `delete` for each kind of the catalog. A later command set may reword the help of a noun. */
export const catalogCommands: CommandSet = {
  nouns: Object.fromEntries(
    catalogKinds.map(({ name, plural }) => [
      name,
      `${purposes[name] ?? plural}: list, get, delete. Define them with lts apply.`,
    ]),
  ),
  commands: catalogKinds.flatMap(commandsOf),
};
