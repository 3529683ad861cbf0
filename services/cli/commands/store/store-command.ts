import type { SettingFields, ValuesOf } from '../../../../shared/config/settings.ts';
import type { JobTrackerConfig } from '../../../job-tracker/config.ts';
import type { ExitMeanings, ExitName } from '../../exit-codes.ts';
import type { Output } from '../../output/output.ts';

/** Input of the handler of a store command. */
export interface StoreCall<Options> {
  /** Tracker settings, loaded from the same sources as in the tracker. */
  config: JobTrackerConfig;
  options: Options;
  output: Output;
}

/** Runs the command and returns the name of its exit code. Throws LtsError. */
export type StoreHandler<Options> = (call: StoreCall<Options>) => Promise<ExitName>;

/** A command that works on a store without a server: `lts store <name>`. */
export interface StoreCommand {
  name: string;
  description: string;
  options: SettingFields;
  examples: readonly string[];
  /** Exit codes that have a meaning of their own for this command. */
  exitMeanings?: ExitMeanings;
  handler: () => Promise<StoreHandler<never>>;
}

/** Ties the options of a store command to the handler that reads them. */
export function storeCommand<const F extends SettingFields>(
  row: Omit<StoreCommand, 'handler' | 'options'> & { options: F; handler: () => Promise<StoreHandler<ValuesOf<F>>> },
): StoreCommand {
  return row;
}
