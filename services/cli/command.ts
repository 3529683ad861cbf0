import type { SettingFields, ValuesOf } from '../../shared/config/settings.js';
import type { ExitName } from './exit-codes.js';
import type { Output } from './output/output.js';
import type { Target } from './target.js';

/** A positional argument. */
export interface ArgumentSpec {
  name: string;
  required: boolean;
  /** Takes all that follow; only the last one may. */
  variadic?: boolean;
  description: string;
}

/** What a handler of a command that calls a server gets. */
export interface ClientCall<Options> {
  /** Arguments by position. Undefined if an optional one is missing. */
  args: readonly (string | undefined)[];
  options: Options;
  /** Flags that take one value and were given several. */
  repeated: ReadonlySet<string>;
  target: Target;
  /** Longest time for one call, in milliseconds. */
  timeoutMs: number;
  output: Output;
}

/** Runs the command and returns how it ended. Throws LtsError. */
export type ClientHandler<Options> = (call: ClientCall<Options>) => Promise<ExitName>;

/** A command that calls a server. Help and docs are generated from these rows. */
export interface ClientCommand {
  /** The words: job submit. */
  path: readonly [string] | readonly [string, string];
  description: string;
  arguments: readonly ArgumentSpec[];
  options: SettingFields;
  /** One-letter flags of these, by key. */
  short?: Readonly<Record<string, string>>;
  examples: readonly string[];
  /** Default of --timeout, where it is another than that of every command. */
  timeout?: string;
  /** Ways to end, besides those of every command (ok, failed, usage, refused, unavailable, timeout). */
  exits: readonly ExitName[];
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
