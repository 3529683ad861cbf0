import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../shared/time/clock.ts';
import type { Callbacks } from './callbacks.ts';
import type { Endpoint } from './executor-client.ts';

/** The record of one handler of one executor. */
export interface HandlerRecord {
  /** Whether it may still have a run of an earlier bridge. */
  isInherited(): boolean;
  begin(logId: number): void;
  end(): void;
}

/**
 * Keeps a file for each running handler of an executor in Go. The executor cannot be asked for them, and would report
 * their results for the runs of the next bridge. That waits for their callbacks, but at most `waitMs`, because one that
 * was sent while no bridge ran is not repeated.
 */
export class OpenHandlers {
  readonly #folder: string;
  readonly #inherited = new Set<string>();

  constructor(dataDir: string, callbacks: Callbacks, clock: Clock, waitMs: number) {
    this.#folder = join(dataDir, 'xxl-handlers');
    mkdirSync(this.#folder, { recursive: true });
    for (const file of readdirSync(this.#folder).map((name) => join(this.#folder, name))) {
      const [app = '', logId] = readFileSync(file, 'utf8').split(' ');
      const end = (): void => {
        awaited.close();
        if (this.#inherited.delete(file)) remove(file);
      };
      const awaited = callbacks.resume(Number(logId), app, end);
      this.#inherited.add(file);
      clock.after(waitMs, end, { unref: true });
    }
  }

  recordOf({ app, url }: Endpoint, handler: string): HandlerRecord {
    const file = join(this.#folder, createHash('sha256').update(`${url.host} ${handler}`).digest('hex'));
    let hasBegun = false;
    return {
      isInherited: () => this.#inherited.has(file),
      begin: (logId) => {
        hasBegun = true;
        writeFileSync(file, `${app} ${logId}`);
      },
      end: () => {
        if (hasBegun) remove(file);
      },
    };
  }
}

function remove(file: string): void {
  try {
    rmSync(file);
  } catch {
    // A file that stays only delays the next bridge.
  }
}
