import { Argument, Command, Option } from 'commander';
import { describeSettings } from '../../shared/config/describe-settings.ts';
import { choice } from '../../shared/config/kinds.ts';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { type AnySettings, defineSettings, type SettingFields, type Settings } from '../../shared/config/settings.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { clientExits, configExits, serviceExits, storeExits } from './help/command-exits.ts';
import { clientHeadings, commandHeadings, serviceHeadings } from './help/headings.ts';
import { optionTexts, setHelp } from './help/layout.ts';
import type { ClientCommand } from './command.ts';
import { clientSettings } from './options/client-settings.ts';
import { exitCodes, type ExitName, exitOfError, generalMeanings } from './exit-codes.ts';
import { Output } from './output/output.ts';
import { processSettings } from './options/process-settings.ts';
import { watchRepeats } from './options/repeated-flags.ts';
import type { ServiceCommand } from './commands/service/service-command.ts';
import { addTestServer } from './commands/service/test-server.ts';
import { outputSettings, storeSettings, trackerSettings } from './commands/store/options.ts';
import { type StoreCommand } from './commands/store/store-command.ts';
import { UsageError } from './usage-error.ts';

export interface ProgramDeps {
  version: string;
  clientCommands: readonly ClientCommand[];
  nouns: Readonly<Record<string, string>>;
  services: readonly ServiceCommand[];
  storeCommands: readonly StoreCommand[];
}

const firstSteps = [
  'lts standalone',
  'lts job submit --task-id hello --group demo --type echo --wait',
  'lts job submit --help',
];

/** Builds the program `lts` from the tables. Calls `end` when a command has ended, but not for running services. */
export function createProgram(
  { version, clientCommands, nouns, services, storeCommands }: ProgramDeps,
  end: (code: number) => void,
): Command {
  const program = new Command('lts');
  program
    .description('LTS over gRPC: a distributed job scheduler.')
    .version(version)
    .showHelpAfterError('(see --help)')
    .exitOverride()
    .enablePositionalOptions();
  const otherKeys = [
    ...services.flatMap((service) => Object.keys(service.settings.fields)),
    ...Object.keys(processSettings.fields),
  ];
  for (const service of services) addService(program, service, otherKeys);
  addTestServer(program);
  addConfig(program, services, otherKeys, end);
  const parents = new Map<string, Command>();
  for (const row of clientCommands) addClientCommand(parentOf(program, row, nouns, parents), row, otherKeys, end);
  const store = program.command('store').description(nouns['store'] ?? '');
  for (const row of storeCommands) addStoreCommand(store, row, otherKeys, end);
  for (const [noun, parent] of parents)
    setNounHelp(
      parent,
      clientCommands.filter(({ path }) => path[0] === noun),
    );
  setNounHelp(store, storeCommands);
  return setHelp(program, {
    examples: firstSteps,
    headings: commandHeadings,
    exits: generalMeanings(...(Object.keys(exitCodes) as ExitName[])),
  });
}

function setNounHelp(noun: Command, verbs: readonly { examples: readonly string[] }[]): void {
  setHelp(noun, { examples: verbs.slice(0, 4).flatMap(({ examples }) => examples.slice(0, 1)) });
}

function parentOf(
  program: Command,
  { path }: ClientCommand,
  nouns: ProgramDeps['nouns'],
  parents: Map<string, Command>,
): Command {
  const [noun, verb] = path;
  if (verb === undefined) return program;
  const known = parents.get(noun);
  if (known !== undefined) return known;
  const parent = program.command(noun).description(nouns[noun] ?? '');
  parents.set(noun, parent);
  return parent;
}

function addClientCommand(
  parent: Command,
  row: ClientCommand,
  otherKeys: readonly string[],
  end: (code: number) => void,
): void {
  const subcommand = parent.command(row.path.at(-1) ?? row.path[0]).description(row.description);
  for (const spec of row.arguments) {
    const name = `${spec.name}${spec.variadic === true ? '...' : ''}`;
    subcommand.addArgument(new Argument(spec.required ? `<${name}>` : `[${name}]`, spec.description));
  }
  addOptions(subcommand, { fields: row.options, checks: [] }, { short: row.short ?? {} });
  addOptions(subcommand, commonSettingsOf(row), { short: { output: '-o' } });
  const repeated = watchRepeats(subcommand);
  const headings = row.headings ?? clientHeadings;
  setHelp(subcommand, { examples: row.examples, headings, exits: clientExits(row) });
  subcommand.action(async () => end(exitCodes[await runClient(row, subcommand, otherKeys, repeated)].code));
}

/** Returns the common client settings, with this command's default timeout and output formats. */
function commonSettingsOf({
  path,
  timeout = clientSettings.fields.timeout.default,
}: ClientCommand): typeof clientSettings {
  const { fields, checks } = clientSettings;
  const output = path.at(-1) === 'list' ? fields.output : { ...fields.output, schema: choice(['table', 'json']) };
  return {
    fields: { ...fields, output, timeout: { ...fields.timeout, default: timeout } },
    checks,
  } as typeof clientSettings;
}

interface OptionStyle {
  /** One-letter flags, by key. */
  short?: Readonly<Record<string, string>>;
  /** Whether a switch may have a value (--reflection false); not where arguments may follow it. */
  switchValues?: boolean;
}

/** Adds an option for each setting, with its flag, value placeholder and default. */
function addOptions(
  subcommand: Command,
  settings: AnySettings,
  { short = {}, switchValues = false }: OptionStyle = {},
): void {
  for (const setting of describeSettings(settings)) {
    const { word, description } = optionTexts(setting);
    const value = !setting.isSwitch ? ` <${word}>` : switchValues ? ` [${word}]` : '';
    const flags = `${short[setting.key] === undefined ? '' : `${short[setting.key]}, `}${setting.flag}${value}`;
    const option = new Option(flags, description);
    if (setting.isList) option.argParser<string[]>((value, before) => [...(before ?? []), value]);
    subcommand.addOption(option);
    if (setting.isNegatable) subcommand.option(setting.flag.replace('--', '--no-'), `Turns ${setting.flag} off.`);
  }
}

/** Picks the given flags that belong to these settings, by key. */
function flagsFor(settings: AnySettings, given: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.keys(settings.fields).map((key) => [key, given[key]]));
}

async function runClient(
  row: ClientCommand,
  subcommand: Command,
  otherKeys: readonly string[],
  repeated: ReadonlySet<string>,
): Promise<ExitName> {
  const given = subcommand.opts<Record<string, unknown>>();
  const own: Settings<SettingFields> = defineSettings(row.options);
  const common = asUsage(() =>
    loadSettings(commonSettingsOf(row), { flags: flagsFor(clientSettings, given), file: null, otherKeys }),
  ).values;
  const options = asUsage(() => loadSettings(own, { flags: flagsFor(own, given), env: {}, file: null })).values;
  if (common.access !== undefined) {
    const { access } = common;
    const { checkCallerFolder } = await import('../../shared/access/access-folder.ts');
    asUsage(() => checkCallerFolder(access, systemClock.now()));
  }
  const { Target } = await import('./target.ts');
  const target = new Target(common.target, common.timeout, common.access, common.namespace);
  const args = subcommand.processedArgs.flat() as (string | undefined)[];
  try {
    return await exitOfWork(async () =>
      (await row.handler())({
        args,
        options: options as never,
        repeated,
        target,
        timeoutMs: common.timeout,
        output: new Output(common.output),
      }),
    );
  } finally {
    target.close();
  }
}

function addStoreCommand(
  parent: Command,
  row: StoreCommand,
  otherKeys: readonly string[],
  end: (code: number) => void,
): void {
  const subcommand = parent.command(row.name).description(row.description);
  subcommand.option(
    '--config <file>',
    'YAML or JSON file with the settings of the JobTracker. Default: the file in LTS_CONFIG.',
  );
  const own = { fields: { ...row.options, ...outputSettings.fields }, checks: [] };
  addOptions(subcommand, own, { short: { output: '-o' } });
  addOptions(subcommand, storeSettings, { switchValues: true });
  setHelp(subcommand, {
    examples: row.examples,
    headings: serviceHeadings,
    exits: { ...storeExits, ...row.exitMeanings },
  });
  subcommand.action(async () => {
    const given = subcommand.opts<Record<string, unknown>>();
    const options = asUsage(() =>
      loadSettings(own as Settings, { flags: flagsFor(own, given), env: {}, file: null }),
    ).values;
    const config = asUsage(() =>
      loadSettings(trackerSettings, {
        flags: flagsFor(storeSettings, given),
        file: given['config'] as string | undefined,
        otherKeys,
      }),
    ).values;
    const output = new Output(options['output'] as 'table' | 'json');
    end(
      exitCodes[await exitOfWork(async () => (await row.handler())({ config, options: options as never, output }))]
        .code,
    );
  });
}

/** Runs the work and returns its exit code. Prints an LtsError instead of throwing it. */
async function exitOfWork(work: () => Promise<ExitName>): Promise<ExitName> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    process.stderr.write(`lts: ${error.reason}: ${error.message}\n`);
    return exitOfError(error);
  }
}

function asUsage<T>(load: () => T): T {
  try {
    return load();
  } catch (error) {
    throw error instanceof LtsError ? new UsageError(error.message) : error;
  }
}

function addService(program: Command, service: ServiceCommand, otherKeys: readonly string[]): void {
  const subcommand = program.command(service.name).description(service.description);
  addServiceOptions(subcommand, service);
  const note = 'Each option is also an environment variable, such as LTS_LOG_LEVEL, and a key in the file of --config.';
  setHelp(subcommand, { examples: service.examples, headings: serviceHeadings, note, exits: serviceExits });
  subcommand.action(async () => {
    const { config, ...flags } = subcommand.opts<{ config?: string }>();
    const { failStart, serve } = await import('./commands/service/serve.ts');
    try {
      await serve(service, { flags, file: config, otherKeys });
    } catch (error) {
      // Exit explicitly: components that have already started would keep the process alive.
      process.exit(failStart(service, error));
    }
  });
}

function addServiceOptions(subcommand: Command, service: ServiceCommand): void {
  subcommand.option(
    '--config <file>',
    'YAML or JSON file with settings, named as `lts config` shows them. Default: the file in LTS_CONFIG.',
  );
  addOptions(subcommand, service.settings, { switchValues: true });
  addOptions(subcommand, processSettings);
}

function addConfig(
  program: Command,
  services: readonly ServiceCommand[],
  otherKeys: readonly string[],
  end: (code: number) => void,
): void {
  const parent = program
    .command('config')
    .description('Prints the effective settings and where each comes from. Secrets are masked.')
    .argument('[service]', `Service to show: ${services.map((service) => service.name).join(', ')}. Default: all.`)
    .option('--config <file>', 'YAML or JSON file with settings. Default: the file in LTS_CONFIG.')
    .addOption(new Option('-o, --output <value>', 'Output format.').choices(['table', 'json']).default('table'));
  setHelp(parent, { examples: ['lts config worker', 'lts config job-tracker --config lts.yaml'], exits: configExits });
  parent.action(async (name: string | undefined) => {
    const { config, output } = parent.opts<{ config?: string; output: 'table' | 'json' }>();
    const { showConfig } = await import('./commands/service/show-config.ts');
    end(
      exitCodes[
        showConfig(name, services, { flags: {}, file: config, otherKeys, allowMissing: true }, new Output(output))
      ].code,
    );
  });
}
