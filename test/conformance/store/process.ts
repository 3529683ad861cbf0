import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { eventually } from '../../kit/eventually.ts';
import type { Acked } from './child.ts';

const entry = fileURLToPath(new URL('child.js', import.meta.url));

/** A process with the store, and its messages. */
export class StoreProcess {
  readonly #child: ChildProcess;
  #said = '';

  constructor(mode: 'loop' | 'hold', at: string, wrapper: readonly string[] = []) {
    const [command, ...args] = [...wrapper, process.execPath, entry, mode, at];
    this.#child = spawn(command as string, args, { stdio: ['pipe', 'pipe', 'inherit'], detached: true });
    this.#child.stdout?.on('data', (chunk: Buffer) => (this.#said += chunk.toString()));
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** Only whole lines count. An incomplete one was not acked. */
  get acked(): Acked[] {
    return this.#said
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Acked);
  }

  async said(batches: number): Promise<void> {
    await eventually(() => this.acked.length >= batches, { what: `${batches} acked batches` });
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.kill(signal);
  }

  get exitCode(): number | null {
    return this.#child.exitCode;
  }

  get ended(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  async kill(): Promise<void> {
    if (this.ended) return;
    const exit = once(this.#child, 'exit');
    // Kills the whole process group, since a wrapper would leave the store running.
    process.kill(-this.pid, 'SIGKILL');
    await exit;
  }
}
