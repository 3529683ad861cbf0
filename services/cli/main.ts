#!/usr/bin/env node
import { exitCodes } from './exit-codes.ts';
import { tuneV8 } from './tune-v8.ts';

tuneV8(process.argv[2]);
const { runCommand } = await import('./run-command.ts');

// `lts … | head` closes the pipe: not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) =>
  process.exit(error.code === 'EPIPE' ? exitCodes.ok.code : exitCodes.failed.code),
);

// Set the exit code instead of exiting, so that the output is flushed.
await runCommand(process.argv.slice(2), (code) => {
  process.exitCode = code;
});
