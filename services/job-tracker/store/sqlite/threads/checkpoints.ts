import type { Worker } from 'node:worker_threads';
import type { Database } from 'better-sqlite3';
import { recogniseFullDisk } from '../../../../../shared/disk/why-full.ts';
import { startThread } from '../../../../../shared/start-thread.ts';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { kindOf } from '../sqlite-errors.ts';

/** Number of pages in the log (4 KiB each) at which an idle writer moves them into the file. */
const idlePages = 250;
/** Number of pages at which a busy writer does so. */
const busyPages = 2_000;
/** Number of pages at which the writer restarts the log, so that it stops growing (16 MiB). */
const insistPages = 4_096;
/**
 * Number of pages from which a thread moves the log beside the writer, because commits would wait too long. The log
 * becomes this long during a backup (32 MiB).
 */
const besidePages = 8_192;
/** Minimum pause between such threads, because readers may prevent them from moving much. */
const betweenBesideMs = 2_000;

interface LogState {
  busy: number;
  log: number;
  checkpointed: number;
}

/**
 * Moves the write-ahead log into the file. SQLite's automatic checkpoint would do it inside a commit. A reader on an
 * old snapshot only delays the move. The long log that follows is moved by a separate thread.
 */
export class Checkpoints {
  readonly #db: Database;
  /** Number of pages at which a checkpoint is repeated that readers have prevented. */
  #notBefore = 0;
  #beside: Worker | undefined;
  #besideAt = -Infinity;

  constructor(db: Database) {
    this.#db = db;
  }

  run(idle: boolean): void {
    const { log, checkpointed } = this.#pragma('NOOP');
    const left = log - checkpointed;
    if (this.#beside !== undefined) return;
    if (left >= besidePages) return this.#moveBeside();
    if (log < this.#notBefore) {
      if (left === 0 || log < idlePages) this.#notBefore = 0;
      return;
    }
    if (left < (idle ? idlePages : busyPages)) return;
    const after = this.#pragma(log >= insistPages ? 'RESTART' : 'PASSIVE');
    this.#notBefore = after.busy === 1 || after.checkpointed < after.log ? log + busyPages : 0;
  }

  #moveBeside(): void {
    const now = systemClock.monotonic();
    if (now - this.#besideAt < betweenBesideMs) return;
    this.#besideAt = now;
    const thread = startThread(new URL('./checkpoint-thread.js', import.meta.url), {
      workerData: { file: this.#db.name },
    });
    thread.unref();
    // Pages that the thread could not move stay in the log.
    thread.on('error', () => undefined);
    thread.on('exit', () => (this.#beside = undefined));
    this.#beside = thread;
  }

  /** Called at open and close. Moves all pages into the file and empties the log, unless others use it. */
  finish(): void {
    this.#pragma('TRUNCATE');
  }

  #pragma(mode: 'NOOP' | 'PASSIVE' | 'RESTART' | 'TRUNCATE'): LogState {
    try {
      const [state] = this.#db.pragma(`wal_checkpoint(${mode})`) as LogState[];
      return state ?? { busy: 0, log: 0, checkpointed: 0 };
    } catch (error) {
      // A full disk or a busy file only delays the checkpoint, because the pages stay in the log.
      const kind = kindOf(recogniseFullDisk(this.#db.name, error));
      if (kind === 'busy' || kind === 'full') return { busy: 1, log: 0, checkpointed: 0 };
      throw error;
    }
  }
}
