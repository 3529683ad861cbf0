import { LtsError, messageOf } from '../errors/lts-error.ts';
import { readYamlFile } from './config-file.ts';
import { didYouMean } from './nearest-name.ts';
import {
  type AnySettings,
  envNameOf,
  flagOf,
  type SettingField,
  type Settings,
  type SettingFields,
  type ValuesOf,
} from './settings.ts';

/** Variables that belong to the command itself, or to the test fixtures that start it, and not to the settings of a service. */
export const commandVariables = ['LTS_CONFIG', 'LTS_TARGET', 'LTS_TIMEOUT', 'LTS_OUTPUT', 'LTS_BIN'];

/** The sources of settings, in order of precedence: flags, env, file, default. */
export interface SettingSources {
  /** Flags by key in camelCase. Undefined counts as not given. */
  flags?: Readonly<Record<string, unknown>>;
  /** Default: the environment of this process. */
  env?: Readonly<Record<string, string | undefined>>;
  /** Path of a YAML or JSON file; null reads none. Default: LTS_CONFIG. */
  file?: string | null | undefined;
  /** Keys of other services, whose variables may stand in the same environment. */
  otherKeys?: readonly string[];
  /** Accepts missing required settings as undefined, because the settings are only shown. */
  allowMissing?: boolean;
}

/** Settings with the source of each. */
export interface LoadedSettings<F extends SettingFields = SettingFields> {
  values: ValuesOf<F>;
  /** The source by key: "flag --listen", "env LTS_LISTEN", "file lts.yaml" or "default". */
  sources: Record<string, string>;
  /** Variables that are set and belong to settings of other services. */
  foreign: string[];
}

interface GivenValue {
  raw: unknown;
  /** The text as typed, if it differs from the value: 007 is a group's name and the number 7. */
  typed?: unknown;
  source: string;
}

/** Reads, checks and types the settings. Throws one CONFIG_INVALID with all problems. */
export function loadSettings<F extends SettingFields>(
  settings: Settings<F>,
  sources: SettingSources = {},
): LoadedSettings<F> {
  const problems: string[] = [];
  const foreign: string[] = [];
  const found = collect(settings, sources, problems, foreign);
  const values: Record<string, unknown> = {};
  const origins: Record<string, string> = {};
  for (const [key, field] of Object.entries<SettingField>(settings.fields)) {
    const fallback = field.emptyWith !== undefined && found.has(field.emptyWith) ? [] : field.default;
    const given = found.get(key) ?? { raw: fallback, source: 'default' };
    origins[key] = given.source;
    if (given.raw === undefined) {
      if (field.required && sources.allowMissing !== true)
        problems.push(`${key}: is missing; give ${flagOf(key)} or ${envNameOf(key)}: ${field.schema.form}`);
      values[key] = undefined;
      continue;
    }
    const value = field.schema.read(given.typed ?? given.raw) ?? field.schema.read(given.raw);
    if (value !== undefined) values[key] = value;
    else {
      problems.push(`${key}: ${describeInvalid(field, given)}`);
      Object.defineProperty(values, key, {
        get: () => {
          throw new Error(`${key} is bad`);
        },
      });
    }
  }
  runChecks(settings, values as ValuesOf<F>, problems);
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', problems.join('\n'));
  return { values: Object.freeze(values) as ValuesOf<F>, sources: origins, foreign };
}

/**
 * Whether a variable is a service link. Kubernetes sets them in every pod for each Service of its namespace, such as
 * LTS_GATEWAY_SERVICE_HOST for lts-gateway.
 */
function isServiceLink(name: string, value: string): boolean {
  return (
    /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name) ||
    (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value))
  );
}

/** Collects the given values by key. Sources with higher precedence overwrite the others. */
function collect(
  settings: AnySettings,
  sources: SettingSources,
  problems: string[],
  foreign: string[],
): Map<string, GivenValue> {
  const keys = Object.keys(settings.fields);
  const env = sources.env ?? process.env;
  const found = new Map<string, GivenValue>();
  const file = sources.file === undefined ? env['LTS_CONFIG'] || null : sources.file;
  if (file !== null) {
    const { values, typed } = readFile(file, problems);
    for (const [key, raw] of Object.entries(values)) {
      if (!keys.includes(key)) problems.push(`${key}: unknown key (file ${file})${didYouMean(key, keys)}`);
      else if (raw !== null && raw !== undefined) found.set(key, { raw, typed: typed[key], source: `file ${file}` });
    }
  }
  const names = new Map(keys.map((key) => [envNameOf(key), key]));
  const others = new Set((sources.otherKeys ?? []).map(envNameOf));
  for (const [name, raw] of Object.entries(env)) {
    // An empty variable counts as not set, because compose files turn a missing variable into an empty one.
    if (!name.startsWith('LTS_') || raw === undefined) continue;
    const key = names.get(name);
    if (raw === '' && key !== undefined && settings.fields[key]?.neverEmpty === true)
      problems.push(`${name}: is empty; give a value, or remove the variable`);
    if (raw === '') continue;
    if (key !== undefined) found.set(key, { raw, source: `env ${name}` });
    else if (commandVariables.includes(name)) continue;
    else if (others.has(name)) foreign.push(name);
    else if (!isServiceLink(name, raw))
      problems.push(`${name}: unknown variable (env)${didYouMean(name, [...names.keys()])}`);
  }
  for (const [key, raw] of Object.entries(sources.flags ?? {})) {
    if (raw === undefined) continue;
    if (keys.includes(key)) found.set(key, { raw, source: `flag ${flagOf(key)}` });
    else problems.push(`${flagOf(key)}: unknown flag${didYouMean(flagOf(key), keys.map(flagOf))}`);
  }
  return found;
}

type Entries = Record<string, unknown>;

/** Reads the entries of a file, both with parsed values and with the values as typed. */
function readFile(file: string, problems: string[]): { values: Entries; typed: Entries } {
  try {
    const { values, typed } = readYamlFile(file);
    const content = values ?? {};
    if (typeof content === 'object' && !Array.isArray(content))
      return { values: content as Entries, typed: typed as Entries };
    problems.push(`config: ${file} does not hold key: value pairs`);
  } catch (error) {
    problems.push(`config: ${messageOf(error)}`);
  }
  return { values: {}, typed: {} };
}

/** Explains an invalid value. For a list, it names the bad entry. */
function describeInvalid(field: SettingField, { raw, source }: GivenValue): string {
  const { entry, form } = field.schema.firstInvalidEntry?.(raw) ?? { entry: raw, form: field.schema.form };
  return `${shown(field, entry)} (${source}) is not ${form}`;
}

function shown(field: SettingField, raw: unknown): string {
  return field.schema.secret ? '(secret)' : JSON.stringify(raw);
}

/** Runs the checks across settings. A check that crashes on an already invalid value reports nothing. */
function runChecks<F extends SettingFields>(settings: Settings<F>, values: ValuesOf<F>, problems: string[]): void {
  const allValuesValid = problems.length === 0;
  for (const check of settings.checks) {
    try {
      check(values);
    } catch (error) {
      if (error instanceof LtsError) problems.push(error.message);
      else if (allValuesValid) throw error;
    }
  }
}
