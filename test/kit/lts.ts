import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';

/** Exit code and output of a command. */
export interface Ended {
  code: number;
  out: string;
  err: string;
}

/** Environment and input of a command. */
export interface Surroundings {
  /** Environment variables. The command has only these and PATH. */
  env?: Record<string, string>;
  cwd?: string;
  /** Its standard input. */
  input?: string;
}

/** An order for command-host.ts. */
export type HostedCommand = Required<Surroundings> & { words: readonly string[] };

const idle: ChildProcess[] = [];

/**
 * Runs `lts` with these words in a process that has already loaded it, since starting one takes twenty times as long as
 * most commands. For services, signals and pipes use a ServiceProcess.
 */
export async function lts(words: readonly string[], around: Surroundings = {}): Promise<Ended> {
  const host = idle.pop() ?? (await startHost());
  const command: HostedCommand = {
    words,
    env: { PATH: process.env['PATH'] ?? '', ...around.env },
    cwd: around.cwd ?? packageRoot,
    input: around.input ?? '',
  };
  host.ref();
  host.channel?.ref();
  const heard = new AbortController();
  const ended = Promise.race([
    once(host, 'message', heard),
    once(host, 'exit', heard).then(() => Promise.reject(new Error(`lts ${words.join(' ')} ended its process`))),
  ]);
  host.send(command);
  const [answer] = (await ended) as [Ended];
  heard.abort();
  // The host does not keep this process running.
  host.unref();
  host.channel?.unref();
  idle.push(host);
  return answer;
}

async function startHost(): Promise<ChildProcess> {
  const host = fork(join(packageRoot, 'dist/test/kit/command-host.js'), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  await once(host, 'message');
  return host;
}
