import { CommanderError } from 'commander';
import { messageOf } from '../../shared/errors/lts-error.ts';
import { version } from '../../shared/version.ts';
import { commandSets, loadClientCommands } from './commands/client-commands.ts';
import { exitCodes } from './exit-codes.ts';
import { createProgram } from './program.ts';
import { serviceCommands } from './commands/service/commands.ts';
import { storeCommands } from './commands/store/commands.ts';
import { UsageError } from './usage-error.ts';

/** Runs `lts` with these words. Calls `end` when the command has ended, but not for running services. */
export async function runCommand(words: readonly string[], end: (code: number) => void): Promise<void> {
  // To load the options of all commands takes longer than most commands. The first word rules out the other nouns.
  const [first = ''] = words;
  const isKnown =
    commandSets.some((set) => set.words.includes(first)) || serviceCommands.some(({ name }) => name === first);
  const tables = await loadClientCommands(isKnown ? first : undefined);
  const program = createProgram({ version, ...tables, services: serviceCommands, storeCommands }, end);
  try {
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    // Commander has printed its own errors, and throws for help and version too.
    if (error instanceof CommanderError) end(error.exitCode === 0 ? exitCodes.ok.code : exitCodes.usage.code);
    else if (error instanceof UsageError) {
      process.stderr.write(`lts: ${error.message}\n`);
      end(exitCodes.usage.code);
    } else {
      process.stderr.write(`lts: ${messageOf(error)}\n`);
      end(exitCodes.failed.code);
    }
  }
}
