import { status } from '@grpc/grpc-js';
import { clientSettings } from '../../services/cli/options/client-settings.ts';
import { loadClientCommands } from '../../services/cli/commands/client-commands.ts';
import { exitCodes } from '../../services/cli/exit-codes.ts';
import { headingOf, type Headings } from '../../services/cli/help/headings.ts';
import { processSettings } from '../../services/cli/options/process-settings.ts';
import { serviceCommands } from '../../services/cli/commands/service/commands.ts';
import { storeCommands } from '../../services/cli/commands/store/commands.ts';
import { describeSettings, type SettingDescription } from '../../shared/config/describe-settings.ts';
import type { AnySettings, SettingFields } from '../../shared/config/settings.ts';
import { reasons } from '../../shared/errors/reasons.ts';
import { events } from '../../shared/log/events.ts';
import { type Family, familiesBySource } from '../../shared/metrics/families.ts';
import { describedElsewhere, generatedPage, slug, table } from './markdown.ts';
import { everydayCallsTable, jobFieldsTable, servicesTable } from './contract-page.ts';

const { clientCommands } = await loadClientCommands();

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

/** Makes the tables of a page, in which an option that several commands share has one row. */
class OptionTables {
  /** The command under which each row stands. */
  readonly #homes = new Map<string, string>();

  /** Returns the table of the command's own rows, and links for the options that an earlier command has described. */
  of(command: string, noun: string, options: readonly SettingDescription[], args: string[][] = []): string {
    const rows = [...args];
    const shared = new Map<string, string[]>();
    for (const option of options) {
      const row = settingRow(option);
      const home = this.#homes.get(row.join());
      if (home === undefined) {
        this.#homes.set(row.join(), `[${command}](#${slug(command)})`);
        rows.push(row);
      } else shared.set(home, [...(shared.get(home) ?? []), option.flag]);
    }
    const own = rows.length === 0 ? [] : [table([noun, 'default', 'meaning'], rows)];
    return [...own, ...describedElsewhere(shared)].join('\n\n');
  }
}

/** Makes the table of each service, by the name in its mark. */
function serviceTables(): [name: string, make: () => string][] {
  const made = new OptionTables();
  return serviceCommands.map(({ name, settings }) => {
    const text = made.of(`lts ${name}`, 'setting', describeSettings(settings));
    return [`settings of ${name}`, () => text];
  });
}

/** Makes a section for each command that is not a service, with its arguments and options. */
function commandSections(): string {
  const made = new OptionTables();
  const section = (name: string, args: string[][], fields: SettingFields, headings: Headings = {}): string[] => {
    const place = ({ key }: SettingDescription): number =>
      Object.keys(headings).indexOf(headingOf(key, headings) ?? '');
    const options = describeSettings({ fields, checks: [] });
    const ordered = options.toSorted((a, b) => place(a) - place(b));
    const text = made.of(`lts ${name}`, 'option', ordered, args);
    return text === '' ? [] : [`### lts ${name}\n\n${text}`];
  };
  return [
    ...clientCommands.flatMap(({ path, arguments: args, options, headings }) =>
      section(
        path.join(' '),
        args.map((arg) => [`\`${arg.name}\``, arg.required ? 'required' : '', arg.description]),
        options,
        headings,
      ),
    ),
    ...storeCommands.flatMap(({ name, options }) => section(`store ${name}`, [], options)),
  ].join('\n\n');
}

/** Returns the path and the text of the site's page with the options of all commands. */
export function optionsPage(): [name: string, text: string] {
  const text = generatedPage('The commands in full', [
    'The arguments and options that `--help` prints. The manual has [the list of commands](../reference/cli.md), and [the settings of the services](../reference/settings.md).',
    '## Options by command',
    commandSections(),
  ]);
  return ['docs/site/commands.md', text];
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
  ...serviceTables(),
  ['settings of all services', () => settingsTable(processSettings)],
  ['settings of the other commands', () => settingsTable(clientSettings)],
  ...Object.entries(familiesBySource).map(
    ([source, families]) => [`metrics of ${source}`, () => metricsTable(families)] as const,
  ),
  ['commands', commandsTable],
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
  ['everyday calls', everydayCallsTable],
  ['services', servicesTable],
  ['fields of a job', jobFieldsTable],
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
