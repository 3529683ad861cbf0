import { chmodSync, mkdtempSync, rmSync } from 'node:fs';

/** Makes a folder for root file systems. It is on a disk, because they are large, and debootstrap makes devices. */
export function diskFolder(): { path: string } & Disposable {
  const path = mkdtempSync('/var/tmp/lts-root-');
  // Programs inside run as other users.
  chmodSync(path, 0o755);
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

/** Returns the words with which bubblewrap makes a folder the root. */
export function rootWords(root: string): string[] {
  const temporary = ['--perms', '1777', '--tmpfs', '/tmp'];
  return ['--bind', root, '/', '--dev', '/dev', '--proc', '/proc', ...temporary, '--die-with-parent'];
}
