import { Readable } from 'node:stream';
import { runCommand } from '../../services/cli/run-command.ts';
import type { HostedCommand } from './lts.ts';

// The process that lts.ts uses. It runs one command after the other, and ends with its parent.

let written = { out: '', err: '' };

function keep(name: 'out' | 'err'): typeof process.stdout.write {
  return (text: string | Uint8Array): boolean => {
    written[name] += typeof text === 'string' ? text : Buffer.from(text).toString();
    return true;
  };
}

process.stdout.write = keep('out');
process.stderr.write = keep('err');
// Commands do not remove their listeners, since they normally end with their process.
process.setMaxListeners(0);

process.on('message', ({ words, env, cwd, input }: HostedCommand) => {
  written = { out: '', err: '' };
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  process.chdir(cwd);
  Object.defineProperty(process, 'stdin', { value: Readable.from([Buffer.from(input)]), configurable: true });
  let code = 0;
  void runCommand(words, (ended) => (code = ended)).then(() => process.send?.({ code, ...written }));
});
process.once('disconnect', () => process.exit());
process.send?.('ready');
