import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join, resolve } from 'node:path';

/**
 * Explains why this user may not write to a folder or to our files in it, and what helps. Returns undefined if writing
 * is possible. Earlier starts as root leave such files. For a missing folder, the nearest existing parent is checked.
 */
export function whyNotWritable(folder: string, isOurs: (name: string) => boolean = () => true): string | undefined {
  try {
    return findUnwritable(folder, isOurs);
  } catch (error) {
    // Another process has removed the folder since this one found it.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

function findUnwritable(folder: string, isOurs: (name: string) => boolean): string | undefined {
  const wanted = resolve(folder);
  let place = wanted;
  while (!existsSync(place) && place !== dirname(place)) place = dirname(place);
  // A file in place of the folder is reported when the folder is created.
  if (!statSync(place).isDirectory()) return undefined;
  try {
    accessSync(place, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    if (!existsSync(place)) return undefined;
    return describe(place, wanted, error);
  }
  if (place !== wanted) return undefined;
  for (const entry of readdirSync(place, { withFileTypes: true })) {
    if (!entry.isFile() || !isOurs(entry.name)) continue;
    const path = join(place, entry.name);
    try {
      accessSync(path, constants.R_OK | constants.W_OK);
    } catch (error) {
      // Other processes of this folder may have removed it.
      if (existsSync(path)) return describe(path, wanted, error);
    }
  }
  return undefined;
}

function describe(path: string, folder: string, error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'EROFS') return `${path} is on a read-only file system; choose another data folder`;
  if (code !== 'EACCES' && code !== 'EPERM') return `${message}; choose another data folder`;
  const user = currentUser();
  const owner = statSync(path, { throwIfNoEntry: false })?.uid;
  const ownerName = owner === 0 ? 'root' : `user ${owner ?? 'unknown'}`;
  const make = existsSync(folder) ? '' : `mkdir -p ${folder} && `;
  return `${path} belongs to ${ownerName}, and this process runs as ${user}, who may not write to it; run \`${make}chown -R ${user} ${folder}\` as root, or choose another data folder`;
}

function currentUser(): string {
  try {
    return userInfo().username;
  } catch {
    // Users in containers often have a number and no name.
    return String(process.getuid?.() ?? 'unknown');
  }
}
