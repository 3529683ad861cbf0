import { status } from '@grpc/grpc-js';
import { clientSettings } from '../../services/cli/options/client-settings.js';
import { clientCommands } from '../../services/cli/commands/client-commands.js';
import { exitCodes } from '../../services/cli/exit-codes.js';
import { processSettings } from '../../services/cli/options/process-settings.js';
import { serviceCommands } from '../../services/cli/commands/service/commands.js';
import { storeCommands } from '../../services/cli/commands/store/commands.js';
import { describeSettings, type SettingDescription } from '../../shared/config/describe-settings.js';
import type { AnySettings, SettingFields } from '../../shared/config/settings.js';
import { reasons } from '../../shared/errors/reasons.js';
import { events } from '../../shared/log/events.js';
import { type Family, familiesBySource } from '../../shared/metrics/families.js';
import { table } from './markdown.js';
import { internalsText } from './contract-page.js';

/** Returns the limits in the description of a value, such as "at least 1s", or ''. */
function limitOf({ form, isList }: SettingDescription): string {
  const left = form
    .replace(/^a (duration|size) such as .*?(7d|1GiB)/, '')
    .replace(
      /^(a whole number|true or false|one of .*|a text of 1 to 1,024 characters|host:port, such as .*|the path of a .*)/,
      '',
    )
    .replace(/^, /, '')
    .replace(/^at least 0(ms|B)$/, '');
  return isList ? '' : left;
}

function settingRow(setting: SettingDescription): string[] {
  const limit = limitOf(setting);
  const meaning = limit === '' ? setting.description : setting.description.replace(/\.(?= |$)/, ` (${limit}).`);
  const standard = setting.required ? 'required' : (setting.default ?? '') === '' ? '' : `\`${setting.default}\``;
  const negation = setting.isNegatable ? `, \`${setting.flag.replace('--', '--no-')}\`` : '';
  return [`\`${setting.flag}${setting.isSwitch ? '' : ` <${setting.word}>`}\`${negation}`, standard, meaning];
}

function settingsTable(settings: AnySettings): string {
  return table(['setting', 'default', 'meaning'], describeSettings(settings).map(settingRow));
}

/** Makes a section for each command that is not a service, with its arguments and options. */
function commandSections(): string {
  const section = (name: string, args: readonly (readonly string[])[], options: SettingFields): string[] =>
    args.length === 0 && Object.keys(options).length === 0
      ? []
      : [
          [
            `### lts ${name}\n`,
            table(
              ['option', 'default', 'meaning'],
              [...args, ...describeSettings({ fields: options, checks: [] }).map(settingRow)],
            ),
          ].join('\n'),
        ];
  return [
    ...clientCommands.flatMap(({ path, arguments: args, options }) =>
      section(
        path.join(' '),
        args.map((arg) => [`\`${arg.name}\``, arg.required ? 'required' : '', arg.description]),
        options,
      ),
    ),
    ...storeCommands.flatMap(({ name, options }) => section(`store ${name}`, [], options)),
  ].join('\n\n');
}

function commandsTable(): string {
  const ours = clientCommands.map(({ path, arguments: args, description }) => {
    const shown = args.map(({ name, required, variadic }) =>
      required ? `<${name}>` : `[${name}${variadic === true ? '...' : ''}]`,
    );
    return [`\`lts ${[...path, ...shown].join(' ')}\``, description];
  });
  const services = serviceCommands.map(({ name, description }) => [`\`lts ${name}\``, description]);
  const stores = storeCommands.map(({ name, description }) => [`\`lts store ${name}\``, description]);
  return table(
    ['command', 'what it does'],
    [
      ...services,
      ['`lts test-server`', 'Runs a scheduler for [tests in other languages](../guides/testing.md#other-languages).'],
      ['`lts config [service]`', 'Prints the settings in force and where each comes from.'],
      ...ours,
      ...stores,
    ],
  );
}

function metricsTable(families: Record<string, Family>): string {
  const code = (name: string): string => `\`${name}\``;
  return table(
    ['name', 'type', 'labels', 'meaning'],
    Object.entries(families).map(([name, { type, labels, help }]) => [
      code(name),
      type,
      labels.map(code).join(', '),
      help,
    ]),
  );
}

/** All generated tables of the pages, by the names in their marks. */
export const tables: ReadonlyMap<string, () => string> = new Map([
  ...serviceCommands.map(({ name, settings }) => [`settings of ${name}`, () => settingsTable(settings)] as const),
  ['settings of all services', () => settingsTable(processSettings)],
  ['settings of the other commands', () => settingsTable(clientSettings)],
  ...Object.entries(familiesBySource).map(
    ([source, families]) => [`metrics of ${source}`, () => metricsTable(families)] as const,
  ),
  ['commands', commandsTable],
  ['options of the commands', commandSections],
  [
    'exit codes',
    () =>
      table(
        ['code', 'meaning'],
        Object.values(exitCodes).map(({ code, meaning }) => [String(code), meaning]),
      ),
  ],
  [
    'errors',
    () =>
      table(
        ['`lts-reason`', 'gRPC status', 'what to do'],
        Object.entries(reasons).map(([reason, { code, action }]) => [`\`${reason}\``, status[code], action]),
      ),
  ],
  ['internals', internalsText],
  [
    'log events',
    () =>
      table(
        ['`event`', 'meaning'],
        Object.entries(events).map(([event, meaning]) => [`\`${event}\``, meaning]),
      ),
  ],
]);

const marked = /<!-- table: (.+?) -->\n[\s\S]*?<!-- end -->/g;

/** Returns the names of the tables in a text. */
export function tablesIn(text: string): string[] {
  return [...text.matchAll(marked)].map((match) => match[1] ?? '');
}

/** Replaces each marked table in a text by the generated one. Unknown names stay as they are. */
export function withTables(text: string): string {
  return text.replaceAll(marked, (found, name: string) => {
    const make = tables.get(name);
    return make === undefined ? found : `<!-- table: ${name} -->\n${make()}\n<!-- end -->`;
  });
}
