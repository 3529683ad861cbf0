import { chmodSync, lstatSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';

let root: string | undefined;

/** Creates a folder for an archive or a copy. All are removed when the process ends, or after a crash by the next process. */
export function newCacheFolder(): string {
  if (root === undefined) process.once('exit', () => root && removeFolder(root));
  if (root === undefined || !isOwn(root)) {
    // Containers may share the temporary folder without seeing each other's processes.
    const [base, prefix] = [realpathSync(tmpdir()), `lts-archives@${hostname()}@`];
    for (const name of readdirSync(base))
      if (
        name.startsWith(prefix) &&
        isOwn(join(base, name)) &&
        hasEnded(Number.parseInt(name.slice(prefix.length), 10))
      )
        removeFolder(join(base, name));
    root = passableFolder(join(base, `${prefix}${process.pid}-`));
  }
  return passableFolder(join(root, 'archive-'));
}

/** Removes a folder as far as that is possible. */
export function removeFolder(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch {
    // A script has left files that the worker may not delete.
  }
}

/** Whether a path exists and belongs to the user of the worker. */
export function isOwn(path: string): boolean {
  return (lstatSync(path, { throwIfNoEntry: false })?.uid ?? -1) === process.getuid?.();
}

/** Scripts of other users can pass through such a folder, but cannot list it. */
function passableFolder(prefix: string): string {
  const folder = mkdtempSync(prefix);
  chmodSync(folder, 0o711);
  return folder;
}

function hasEnded(pid: number): boolean {
  try {
    // In a container, each start has the same process id.
    return pid === process.pid || !process.kill(pid, 0);
  } catch {
    return true;
  }
}
