import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HostUser } from './script-user.ts';

/** Temporary files of one attempt, which only the user of the script can read. */
export class ScriptFiles {
  readonly #user: HostUser;
  #folder: string | undefined;

  constructor(user: HostUser) {
    this.#user = user;
  }

  /** Writes a file and returns its path. */
  save(name: string, content: string): string {
    const folder = (this.#folder ??= mkdtempSync(join(tmpdir(), 'lts-script-')));
    const path = join(folder, name);
    writeFileSync(path, content, { mode: 0o600 });
    const { ids } = this.#user;
    if (ids !== undefined) {
      // The folder stays owned by root. Another owner could put links into it while root changes or deletes its files.
      chmodSync(folder, 0o755);
      chownSync(path, ids.uid, ids.gid);
    }
    return path;
  }

  remove(): void {
    if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true });
  }
}
