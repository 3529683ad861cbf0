import { execFileSync } from 'node:child_process';
import type { OsUser } from './own-server.ts';
import { systemPart } from './system-parts.ts';

/**
 * Limits the size of the files of a process. Undefined removes the limit. SQLite and PostgreSQL get the same errors as
 * with an exhausted quota.
 * @param user the user of the process, if that is not this user
 */
export function limitFiles(pid: number, bytes: number | undefined, user?: OsUser): void {
  execFileSync(systemPart('prlimit'), ['--pid', String(pid), `--fsize=${bytes ?? 'unlimited'}:`], { ...user });
}
