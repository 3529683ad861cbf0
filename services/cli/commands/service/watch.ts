import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { exitCodes } from '../../exit-codes.ts';

/** Grace time of a restart, unless one is given. A developer waits for it after each change. */
const defaultGrace = '1s';

/** Runs this command again under `node --watch`, and exits with it. */
export async function runWatched(hasGrace: boolean): Promise<never> {
  const words = [...process.argv.slice(1), '--watch=false', ...(hasGrace ? [] : ['--shutdown-grace', defaultGrace])];
  const child = spawn(process.execPath, [...process.execArgv, '--watch', '--watch-preserve-output', ...words], {
    stdio: 'inherit',
  });
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => child.kill(signal));
  const [code] = (await once(child, 'exit')) as [number | null];
  return process.exit(code ?? exitCodes.failed.code);
}
