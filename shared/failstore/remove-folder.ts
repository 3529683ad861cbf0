/* Removes emptied FailStore folders, so that a kill at any moment leaves nothing behind for good. */
import { readdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { newId } from '../ids.ts';
import { identityFile } from './folder-identity.ts';

/** Marks a folder that is being deleted. The folders of nodes have URL-encoded names, so none ends like this. */
const emptiedSuffix = '=emptied';

/** The files of a store. The lock is deleted last. */
const storeFiles = [
  'entries.db-wal',
  'entries.db-shm',
  'owner.lock-journal',
  `${identityFile}.new`,
  identityFile,
  'entries.db',
  'owner.lock',
];

/** Removes an emptied folder, whose lock is held. A file that was set aside stays, together with the folder. */
export function removeFolder(folder: string): void {
  const hasOnlyStore = readdirSync(folder).every((name) => storeFiles.includes(name));
  deleteStore(hasOnlyStore ? markEmptied(folder) : folder);
}

/** Deletes the folder if a process has begun to remove it. */
export function finishRemoval(folder: string): void {
  if (folder.endsWith(emptiedSuffix)) deleteStore(folder);
}

/** Returns the new path. Without its identity or database, a folder would not be recognized as a dead store. */
function markEmptied(folder: string): string {
  const marked = join(dirname(folder), newId() + emptiedSuffix);
  try {
    renameSync(folder, marked);
    return marked;
  } catch {
    // For example, it is a mount point.
    return folder;
  }
}

function deleteStore(folder: string): void {
  for (const name of storeFiles) rmSync(join(folder, name), { force: true });
  try {
    rmdirSync(folder);
  } catch {
    // The folder has files that were set aside or a new owner, or another process has deleted it.
  }
}
