import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter, dirname } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';

/** `npx lts` is this checkout. Where grpcurl is not installed, buf makes the call `grpcurl -plaintext -d JSON ADDRESS METHOD`. */
const preamble = `
npx() { [ "$1" = lts ] && shift && node "$CHECKOUT/dist/services/cli/main.js" "$@"; }
if ! command -v grpcurl > /dev/null; then
  grpcurl() {
    [ "$# $1 $2" = '5 -plaintext -d' ] && "$CHECKOUT/node_modules/.bin/buf" curl --protocol grpc -d "$3" "http://$4/$5"
  }
fi
`;

/**
 * Runs the commands of an example in a real shell, and returns their output. Rejects at the first one that fails.
 * Processes that they leave in the background are killed.
 */
export async function runInShell(script: string, cwd: string, env: Record<string, string> = {}): Promise<string> {
  const path = [dirname(process.execPath), env['PATH'] ?? process.env['PATH']].join(delimiter);
  const shell = spawn('sh', ['-ec', preamble + script], {
    cwd,
    env: { HOME: process.env['HOME'], ...env, PATH: path, CHECKOUT: packageRoot },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
    timeout: 540_000,
  });
  let output = '';
  for (const stream of [shell.stdout, shell.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  const killGroup = (): void => {
    process.off('exit', killGroup);
    try {
      if (shell.pid !== undefined) process.kill(-shell.pid, 'SIGKILL');
    } catch {
      // All its processes have ended.
    }
  };
  process.once('exit', killGroup);
  shell.once('exit', killGroup);
  await once(shell, 'close');
  if (shell.exitCode !== 0) throw new Error(`the shell ended with ${shell.exitCode ?? shell.signalCode}:\n${output}`);
  return output;
}
