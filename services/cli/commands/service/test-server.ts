import type { Command } from 'commander';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { TestServerOptions } from '../../../embedded/app.ts';
import { exitCodes, exitOfError } from '../../exit-codes.ts';
import { testServerExits } from '../../help/command-exits.ts';
import { setHelp } from '../../help/layout.ts';

/** Adds `lts test-server`. Unlike the services, it reads no settings from the environment, so that tests are repeatable. */
export function addTestServer(program: Command): void {
  const command = program
    .command('test-server')
    .description('Runs a scheduler whose time stands still, for the test fixtures of Python, Go and Java.')
    .option('--now <time>', 'Time at the start, such as 2027-03-01T00:00:00Z. Default: now.')
    .option('--outbox <url>', 'Test database whose table lts_submit it empties, and then relays for all groups.');
  setHelp(command, { examples: ['lts test-server --now 2027-03-01T00:00:00Z'], exits: testServerExits });
  command.action(async () => {
    const { runTestServer } = await import('../../../embedded/app.ts');
    try {
      await runTestServer(command.opts<TestServerOptions>());
      process.exit(exitCodes.ok.code);
    } catch (error) {
      if (!(error instanceof LtsError)) throw error;
      process.stderr.write(`lts: ${error.reason}: ${error.message}\n`);
      process.exit(exitCodes[exitOfError(error)].code);
    }
  });
}
