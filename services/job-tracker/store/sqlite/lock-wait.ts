import type { Database } from 'better-sqlite3';
import { readFileSync, statSync } from 'node:fs';
import { systemClock } from '../../../../shared/time/clock.ts';
import { kindOf } from './sqlite-errors.ts';
import { StoreFailure } from './store-failure.ts';

/** Offset of the byte in the -shm file that a writer locks (WAL index format). */
const writeLockByte = 120;

/**
 * Finds the process that holds the write lock of a WAL database in the kernel's table of locks. Returns undefined if it
 * is not listed. The -shm file is only read by stat, because opening and closing it would drop this process's own
 * locks.
 */
function writeLockHolder(file: string): number | undefined {
  try {
    const { ino } = statSync(`${file}-shm`);
    for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
      const match = /POSIX\s+\S+\s+WRITE\s+(\d+)\s+[0-9a-f]+:[0-9a-f]+:(\d+)\s+(\d+)\s+(\d+|EOF)/.exec(line);
      if (match === null || Number(match[2]) !== ino) continue;
      const [, pid, , from, to] = match;
      if (Number(from) <= writeLockByte && (to === 'EOF' || Number(to) >= writeLockByte) && Number(pid) > 0)
        return Number(pid);
    }
  } catch {
    // Without /proc, or if the file is gone, the caller names the owners of partitions instead.
  }
  return undefined;
}

/** Maximum wait of SQLite in one call. The thread can be ended only between two calls. */
export const busyMs = 100;

/** Time after which a wait for the lock is reported. */
const reportAfterMs = 1_000;

/**
 * Waits for locks that other processes hold. Repeats the work until the deadline, then fails with STORE_LOCKED and
 * names the holder.
 */
export class LockWait {
  readonly #file: string;
  readonly #waitMs: number;
  readonly #report: (message: string | undefined) => void;
  #reported = false;

  /** @param report called with a message when the wait takes long, and with undefined when it is over */
  constructor(file: string, waitMs: number, report: (message: string | undefined) => void) {
    this.#file = file;
    this.#waitMs = waitMs;
    this.#report = report;
  }

  /** Runs work that either gets a lock or throws busy without any effect. */
  run<T>(work: () => T, db?: Database): T {
    const start = systemClock.monotonic();
    for (;;) {
      try {
        const result = work();
        if (this.#reported) this.#report(undefined);
        this.#reported = false;
        return result;
      } catch (error) {
        if (kindOf(error) !== 'busy') throw error;
        const waited = systemClock.monotonic() - start;
        if (waited >= this.#waitMs) throw new StoreFailure('STORE_LOCKED', this.#describe(db, waited), true, error);
        if (!this.#reported && waited >= Math.min(reportAfterMs, this.#waitMs / 2)) {
          this.#reported = true;
          this.#report(this.#describe(db, waited));
        }
      }
    }
  }

  #describe(db: Database | undefined, waitedMs: number): string {
    const holder = writeLockHolder(this.#file);
    const pids = holder === undefined ? ownersOf(db) : [holder];
    const who = pids.length === 0 ? 'another process' : `process ${pids.join(' or ')}`;
    return `store ${this.#file} is locked by ${who} for ${Math.round(waitedMs)} ms; end or resume it`;
  }
}

/** Returns the processes that own partitions. They are the likely holders if the kernel does not list them. */
function ownersOf(db: Database | undefined): number[] {
  try {
    const pids =
      db?.prepare<[], number>('SELECT DISTINCT pid FROM ownership WHERE pid IS NOT NULL').pluck().all() ?? [];
    return pids.filter((pid) => pid !== process.pid);
  } catch {
    return [];
  }
}
