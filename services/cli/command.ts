import type { SettingFields, ValuesOf } from '../../shared/config/settings.ts';
import type { ExitMeanings, ExitName } from './exit-codes.ts';
import type { Output } from './output/output.ts';
import type { Target } from './target.ts';
import type { Headings } from './help/headings.ts';

/** A positional argument. */
export interface ArgumentSpec {
  name: string;
  required: boolean;
  /** Whether the argument takes all remaining values. Only the last argument may. */
  variadic?: boolean;
  description: string;
}

/** Input of the handler of a client command. */
export interface ClientCall<Options> {
  /** Arguments by position. Undefined if an optional one is missing. */
  args: readonly (string | undefined)[];
  options: Options;
  /** Single-value flags that were given more than once. */
  repeated: ReadonlySet<string>;
  target: Target;
  /** Timeout of one call, in milliseconds. */
  timeoutMs: number;
  output: Output;
}

/** Runs the command and returns the name of its exit code. Throws LtsError. */
export type ClientHandler<Options> = (call: ClientCall<Options>) => Promise<ExitName>;

/** A command that calls a server. Help and docs are generated from these rows. */
export interface ClientCommand {
  /** Words of the command, such as job submit. */
  path: readonly [string] | readonly [string, string];
  description: string;
  arguments: readonly ArgumentSpec[];
  options: SettingFields;
  /** One-letter flags, by the key of their option. */
  short?: Readonly<Record<string, string>>;
  examples: readonly string[];
  /** The groups of its options in the help, if it has many. */
  headings?: Headings;
  /** Default of --timeout, if it differs from the general one. */
  timeout?: string;
  /** Exit codes with their general meanings, besides ok, failed, usage and those of a failed call. */
  exits: readonly ExitName[];
  /** Exit codes that have a meaning of their own for this command. */
  exitMeanings?: ExitMeanings;
  /** Whether a failed call can end the command with refused, unavailable or timeout. Default: true. */
  hasCallExits?: boolean;
  handler: () => Promise<ClientHandler<never>>;
}

/** The commands of one folder of commands/. */
export interface CommandSet {
  /** Help text of each first word that has subcommands, such as job. */
  nouns: Readonly<Record<string, string>>;
  commands: readonly ClientCommand[];
}

/** Ties the options of a command to the handler that reads them. */
export function command<const F extends SettingFields>(
  row: Omit<ClientCommand, 'handler' | 'options'> & {
    options: F;
    handler: () => Promise<ClientHandler<ValuesOf<F>>>;
  },
): ClientCommand {
  return row;
}
