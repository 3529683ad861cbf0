import { messageOf } from '../../shared/errors/lts-error.ts';

/** The arguments are wrong. The message says why, and what is allowed. */
export class BadArguments extends Error {}

/** Returns the result of `parse` (parseArgs of Node.js), and converts its errors to BadArguments. */
export function readArguments<Values>(parse: () => Values): Values {
  try {
    return parse();
  } catch (error) {
    throw new BadArguments(messageOf(error), { cause: error });
  }
}

/** Prints the error of a run, for bad arguments with the usage. Returns the exit code: 2 for those, otherwise 1. */
export function failRun(error: unknown, usage: string): number {
  const isBad = error instanceof BadArguments;
  process.stderr.write(
    isBad
      ? `${error.message}\n\n${usage}`
      : `${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
  );
  return isBad ? 2 : 1;
}
