import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';

/** Creates a folder, and missing ones above it, for their owner only. Returns the first that it has created. */
export function makePrivateFolder(folder: string): string | undefined {
  return mkdirSync(folder, { recursive: true, mode: 0o700 });
}

/** Creates an empty file for its owner only. Throws if it exists. */
export function makePrivateFile(file: string): void {
  writeFileSync(file, '', { flag: 'wx', mode: 0o600 });
}

/**
 * Takes the rights of other users from an SQLite file and its logs. Call it before the first write: SQLite creates the
 * logs with the mode of the file. Opens no file, because closing one would end this process's locks on it.
 */
export function makeDatabasePrivate(file: string): void {
  for (const path of [file, `${file}-wal`, `${file}-shm`]) {
    try {
      chmodSync(path, statSync(path).mode & 0o700);
    } catch {
      // The file is missing, belongs to another user, or lies on a file system without modes.
    }
  }
}
