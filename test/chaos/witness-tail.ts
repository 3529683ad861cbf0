import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

interface Waiting {
  since: number;
  groups: Set<string>;
  done: (at: number) => void;
}

const maxConcurrent = 4 * 1024 * 1024;
const linePattern = /"kind":"start".*"group":"([^"]+)","at":(\d+)/;

/** Follows the witness file, and finds out when each group has started a run again. */
export class WitnessTail {
  readonly #file: string;
  readonly #groups: readonly string[];
  readonly #waiting = new Set<Waiting>();
  readonly #buffer = Buffer.alloc(maxConcurrent);
  #at = 0;
  #rest = '';
  /** Runs that have begun. */
  starts = 0;

  constructor(history: string, groups: readonly string[]) {
    this.#file = join(history, 'witness.jsonl');
    this.#groups = groups;
  }

  /** Calls `done` when every group has started a run since then, with the host time of the last start. */
  whenAllWork(since: number, done: (at: number) => void): void {
    this.#waiting.add({ since, groups: new Set(this.#groups), done });
  }

  /** Groups without a new run since the last call of `whenAllWork`. */
  get idle(): string[] {
    return [...([...this.#waiting].at(-1)?.groups ?? [])];
  }

  /** Reads new lines. */
  poll(): void {
    if (!existsSync(this.#file)) return;
    const file = openSync(this.#file, 'r');
    try {
      for (let bytes = 1; bytes > 0; this.#at += bytes) {
        bytes = readSync(file, this.#buffer, 0, maxConcurrent, this.#at);
        const lines = (this.#rest + this.#buffer.toString('latin1', 0, bytes)).split('\n');
        this.#rest = lines.pop() ?? '';
        for (const line of lines) this.#take(line);
      }
    } finally {
      closeSync(file);
    }
  }

  #take(line: string): void {
    const [, group = '', at = ''] = linePattern.exec(line) ?? [];
    if (group === '') return;
    this.starts++;
    for (const waiting of this.#waiting) {
      if (Number(at) < waiting.since) continue;
      waiting.groups.delete(group);
      if (waiting.groups.size > 0) continue;
      this.#waiting.delete(waiting);
      waiting.done(Number(at));
    }
  }
}
