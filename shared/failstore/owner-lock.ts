import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type Database from 'better-sqlite3';
import { whyNotWritable } from '../disk/writable.ts';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { requireNativeBuild, sqlite } from './native-build.ts';

/** The exclusive lock of a folder, held until it is released or this process ends. */
export interface OwnerLock {
  release(): void;
}

/**
 * Locks the folder. Returns undefined if a live process (even a paused one) holds it, or has just removed it. The lock
 * is an exclusive transaction on a database of its own that never holds data: the operating system frees it when its
 * process ends in any way, and only then. Nobody may open `owner.lock` in any other way in a process that holds it, not
 * even to read it: closing any descriptor of a file drops all POSIX locks that the process has on it.
 */
export function takeOwnerLock(folder: string): OwnerLock | undefined {
  const Sqlite = sqlite();
  const path = join(folder, 'owner.lock');
  let database: Database.Database | undefined;
  let before: string | undefined;
  try {
    if (!existsSync(path)) new Sqlite(path).close();
    before = fileAt(path);
    if (before === undefined) return undefined;
    database = new Sqlite(path, { timeout: 0, fileMustExist: true });
    // A journal file would need room on the disk.
    database.pragma('journal_mode = MEMORY');
    database.pragma('locking_mode = EXCLUSIVE');
    database.exec('BEGIN EXCLUSIVE');
    // The process that empties a folder deletes its lock file, and a lock on a deleted file excludes nobody. Only the
    // holder of the current file's lock deletes it, so this check stays valid.
    if (fileAt(path) === before) return releaseOf(database);
    database.close();
    return undefined;
  } catch (error) {
    database?.close();
    if (!existsSync(folder) || (before !== undefined && !existsSync(path))) return undefined;
    if (error instanceof Sqlite.SqliteError && error.code.startsWith('SQLITE_BUSY')) return undefined;
    requireNativeBuild();
    requireWritable(folder);
    throw new LtsError(
      'STORE_FAILED',
      `cannot lock the folder ${folder}: ${messageOf(error)}; check that it is writable (owner.lock holds no data: when it is damaged and no process uses the folder, delete it)`,
      { cause: error },
    );
  }
}

/** Throws CONFIG_INVALID if this user may not write to the folder or its files. */
export function requireWritable(folder: string, isOurs?: (name: string) => boolean): void {
  const why = whyNotWritable(folder, isOurs);
  if (why !== undefined) throw new LtsError('CONFIG_INVALID', `data-dir: ${why}`);
}

/** Whether a live process, including this one, holds the folder. */
export function isHeld(folder: string): boolean {
  if (!existsSync(join(folder, 'owner.lock'))) return false;
  const lock = takeOwnerLock(folder);
  lock?.release();
  return lock === undefined && existsSync(folder);
}

function releaseOf(held: Database.Database): OwnerLock {
  return {
    release: () => {
      if (held.open) held.close();
    },
  };
}

/** The identity of the file at this path, or undefined if there is none. Opens no descriptor. */
function fileAt(path: string): string | undefined {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.dev} ${stat.ino} ${stat.birthtimeNs}`;
}
