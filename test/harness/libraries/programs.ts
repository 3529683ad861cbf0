import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { blocksOf } from '../../rules/blocks.ts';

export const pythonFolder = join(packageRoot, 'clients/python');

/** A program in another language. It is killed at the end of the test. */
export class Program {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;
  output = '';

  constructor(command: string, args: readonly string[], env: Record<string, string> = {}) {
    // No proxy of the machine must get the calls.
    this.child = spawn(command, args, { env: { PATH: process.env['PATH'], ...env }, detached: true });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    this.exited = once(this.child, 'close').then(([code]) => code);
    onTestFinished(() => {
      if (this.child.exitCode === null && this.child.signalCode === null)
        process.kill(-Number(this.child.pid), 'SIGKILL');
    });
  }

  async says(text: string): Promise<void> {
    await eventually(() => this.output.includes(text), { what: `${text} in the output` });
  }

  /** Waits for the end, and returns the output. Throws unless the exit code is 0. */
  async result(): Promise<string> {
    const code = await this.exited;
    if (code !== 0) throw new Error(`the program ended with ${String(code)}:\n${this.output}`);
    return this.output;
  }
}

/** Runs Python with the library, and without any installed package. */
export function python(...args: string[]): Program {
  return new Program(systemPart('python'), ['-S', '-B', '-u', ...args], { PYTHONPATH: pythonFolder });
}

/** Runs the worker of test/harness/libraries/runners.py. */
export function pythonWorker(options: { client: object; group: string } & Record<string, unknown>): Program {
  return python(join(packageRoot, 'test/harness/libraries/runners.py'), JSON.stringify(options));
}

/** Returns an example of the guide, for this console. */
export function exampleOf(file: string, consoleUrl: string): string {
  const block = ['other-languages', 'python', 'go']
    .flatMap((page) => blocksOf(`docs/guides/${page}.md`))
    .find((each) => each.file === file);
  if (block === undefined) throw new Error(`the guide has no ${file}`);
  return block.text.replaceAll('http://127.0.0.1:7480', consoleUrl.replace(/\/$/, ''));
}
