import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { type Ended, lts } from '../kit/lts.ts';
import { ServiceProcess } from '../kit/service-process.ts';

/** A built checkout of any release: its command, and its services as real processes. */
export class Release {
  readonly root: string;
  /** Environment variables of every process. Only PATH is added. */
  readonly #env: Record<string, string>;

  constructor(root = packageRoot, env: Record<string, string> = {}) {
    this.root = root;
    this.#env = env;
  }

  /** Runs `lts` with these words. */
  lts(...args: readonly string[]): Promise<Ended> {
    return this.withInput('', ...args);
  }

  /** Runs `lts` with this standard input. */
  withInput(input: string, ...args: readonly string[]): Promise<Ended> {
    if (this.root === packageRoot) return lts(args, { env: this.#env, input });
    return new Promise((resolve) => {
      const env = { PATH: process.env['PATH'], ...this.#env };
      const command = [join(this.root, 'dist/services/cli/main.js'), ...args];
      execFile(process.execPath, command, { env, timeout: 60_000, maxBuffer: 64 * 1024 * 1024 }, (error, out, err) =>
        resolve({ code: error === null ? 0 : Number(error.code), out, err }),
      ).stdin?.end(input);
    });
  }

  /** Returns the output of `lts … -o json`. */
  async json<T = unknown>(...args: readonly string[]): Promise<T> {
    const { code, out, err } = await this.lts(...args, '-o', 'json');
    if (code !== 0) throw new Error(`lts ${args.join(' ')} ended with ${code}: ${err}`);
    return parseOutput(out) as T;
  }

  start(...args: readonly string[]): ServiceProcess {
    return new ServiceProcess(args, this.#env, this.root);
  }

  /** Returns the same release with more environment variables. */
  withEnv(env: Record<string, string>): Release {
    return new Release(this.root, { ...this.#env, ...env });
  }
}

/** Parses one document, or one for each line. Returns an empty list for no output. */
export function parseOutput(out: string): unknown {
  try {
    return JSON.parse(out);
  } catch {
    return out
      .trim()
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as unknown);
  }
}
