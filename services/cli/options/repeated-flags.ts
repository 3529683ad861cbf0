import type { Command } from 'commander';
import { UsageError } from '../usage-error.ts';

/**
 * Warns when a single-value option is repeated. Some commands take several groups or states, so users expect it of the
 * others. Returns a set that holds the repeated flags once the command line is parsed.
 */
export function watchRepeats(command: Command): ReadonlySet<string> {
  const repeated = new Set<string>();
  for (const option of command.options) {
    if (!option.required || option.parseArg !== undefined) continue;
    option.argParser<string | undefined>((value, before) => {
      if (before === undefined || before === value) return value;
      repeated.add(`--${option.name()}`);
      process.stderr.write(`lts: --${option.name()} takes one value here; the last one replaces the others\n`);
      return value;
    });
  }
  return repeated;
}

/** Refuses repeated flags, for bulk changes where a warning would come too late. Throws UsageError. */
export function refuseRepeats(repeated: ReadonlySet<string>): void {
  if (repeated.size > 0) throw new UsageError(`nothing was changed; give ${[...repeated].join(' and ')} once`);
}
