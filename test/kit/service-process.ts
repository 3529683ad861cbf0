import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { eventually } from './eventually.ts';

const running = new Set<ServiceProcess>();
process.on('exit', () => {
  for (const service of running) service.kill();
});

/** A real process of one service, started by the `lts` command. */
export class ServiceProcess {
  readonly #child: ChildProcess;
  #output = '';
  #ended: { code: number | null; signal: string | null } | undefined;

  /**
   * @param args as on the command line, e.g. `job-tracker --listen 127.0.0.1:0`
   * @param root the checkout that is run; this one unless another release is wanted
   * @param cwd the folder in which it runs
   */
  constructor(args: readonly string[], env: Record<string, string> = {}, root = packageRoot, cwd = root) {
    this.#child = spawn(process.execPath, [join(root, 'dist/services/cli/main.js'), ...args], {
      cwd,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.#output += chunk.toString()));
    this.#child.once('close', (code, signal) => {
      this.#ended = { code, signal };
      running.delete(this);
    });
    running.add(this);
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** The whole output: standard output and log. */
  get output(): string {
    return this.#output;
  }

  get ended(): { code: number | null; signal: string | null } | undefined {
    return this.#ended;
  }

  /** Log lines of one event, parsed. */
  logged(event: string): Record<string, unknown>[] {
    return this.#output
      .split('\n')
      .filter((line) => line.startsWith('{') && line.includes(`"event":"${event}"`))
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  /** Waits until the service has printed its address, and returns that. */
  async address(timeoutMs = 180_000): Promise<string> {
    return eventually(
      () => {
        if (this.#ended !== undefined) throw new Error(`it ended: ${this.#output}`);
        return / serves on (\S+)/.exec(this.#output)?.[1];
      },
      { timeoutMs, what: `the address of the process ${this.#child.spawnargs.slice(2).join(' ')}` },
    );
  }

  /** Waits until the output contains a text. */
  async says(text: string | RegExp, timeoutMs = 180_000): Promise<void> {
    const found = (): boolean => (typeof text === 'string' ? this.#output.includes(text) : text.test(this.#output));
    await eventually(found, { timeoutMs, what: `${String(text)} in the output:\n${this.#output.slice(-2_000)}` });
  }

  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  /** Sends SIGKILL, which also ends a paused process. */
  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** Sends SIGTERM, waits for the end, and returns the exit code. */
  async stop(timeoutMs = 180_000): Promise<number | null> {
    if (this.#ended === undefined) this.#child.kill('SIGTERM');
    return this.exited(timeoutMs);
  }

  /** Waits for the end, and returns the exit code (null after a signal). */
  async exited(timeoutMs = 180_000): Promise<number | null> {
    if (this.#ended === undefined) {
      await Promise.race([
        once(this.#child, 'close'),
        eventually(() => this.#ended, { timeoutMs, what: 'the end of the process' }),
      ]);
    }
    return this.#ended?.code ?? null;
  }
}
