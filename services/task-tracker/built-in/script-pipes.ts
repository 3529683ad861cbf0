import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, fchownSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import type { HostUser } from './script-user.ts';

/** Pipes for standard input, output and error of a program. */
export interface ScriptPipes {
  /** Descriptors of the program's ends, in this order. The caller closes them when the program has them. */
  ends: number[];
  stdin: Socket;
  stdout: Socket;
  stderr: Socket;
}

/**
 * Shell script that holds three pipes as descriptors 4 to 6, prints its process id, and ends with its standard input.
 */
const pipeHolderScript = `{ : | { : | { : | { /bin/sh -c 'echo $$; read -r _' <&3; } 6<&0; } 5<&0; } 4<&0; } 3<&0`;

/**
 * Creates real pipes on Linux. Returns undefined elsewhere, where those of Node.js are sufficient.
 *
 * The "pipes" of Node.js are sockets, which Linux does not open again as /dev/stdin, /dev/stdout or /dev/stderr.
 * Node.js has no pipe(2), and opening a named pipe hangs once its writer has finished. So a shell makes the pipes, and
 * both ends of each are opened through /proc.
 */
export async function openPipes({ ids }: HostUser): Promise<ScriptPipes | undefined> {
  if (process.platform !== 'linux') return undefined;
  const holder = spawn('/bin/sh', ['-c', pipeHolderScript], { env: {}, cwd: '/', stdio: ['pipe', 'pipe', 'ignore'] });
  const opened: number[] = [];
  try {
    await once(holder, 'spawn');
    const { value: pid } = await holder.stdout[Symbol.asyncIterator]().next();
    const open = (held: number, flags: number): number => {
      const descriptor = openSync(`/proc/${Number(String(pid))}/fd/${held}`, flags);
      opened.push(descriptor);
      // Only the owner of a pipe can open it again.
      if (ids !== undefined) fchownSync(descriptor, ids.uid, ids.gid);
      return descriptor;
    };
    const { O_RDONLY: read, O_WRONLY: write } = constants;
    const ends = [open(4, read), open(5, write), open(6, write)];
    const [stdin, stdout, stderr] = [open(4, write), open(5, read), open(6, read)] as const;
    return {
      ends,
      stdin: new Socket({ fd: stdin, readable: false }),
      stdout: new Socket({ fd: stdout, writable: false }),
      stderr: new Socket({ fd: stderr, writable: false }),
    };
  } catch (error) {
    for (const descriptor of opened) closeSync(descriptor);
    throw error;
  } finally {
    holder.stdin?.destroy();
    holder.stdout?.destroy();
  }
}
