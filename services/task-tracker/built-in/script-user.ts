import { execFileSync } from 'node:child_process';
import { userInfo } from 'node:os';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { Allowed } from './allowed.ts';

/** A user of this host. */
export interface HostUser {
  name: string;
  home: string;
  shell: string;
  /** User and group id. Set only if this is not the worker's own user. */
  ids?: { uid: number; gid: number };
}

/**
 * Returns the user that runs a script; an empty name means the worker's own. Throws DoNotRetry if the worker does not
 * allow it.
 */
export function userOf(name: string, { users }: Allowed): HostUser {
  const own = ownUser();
  const wanted = name === '' ? own.name : name;
  if (users.length > 0 ? !users.includes(wanted) : wanted !== own.name)
    throw new DoNotRetry(
      `this worker may not run scripts as ${wanted}; it has --allow-users ${users.length === 0 ? `(none), which means ${own.name}` : users.join(',')}`,
    );
  if (wanted === own.name) return own;
  if (process.getuid?.() !== 0)
    throw new DoNotRetry(`the worker runs as ${own.name}; only root can run scripts as ${wanted}`);
  return readUser(wanted);
}

/** The user of this process. In containers it may have no name. */
function ownUser(): HostUser {
  try {
    const { username, homedir, shell } = userInfo();
    return { name: username, home: homedir, shell: shell ?? '/bin/sh' };
  } catch {
    return { name: String(process.getuid?.() ?? ''), home: '/', shell: '/bin/sh' };
  }
}

/** Reads a user from the system, which also knows users from a directory service. */
function readUser(name: string): HostUser {
  try {
    const entry = execFileSync('getent', ['passwd', name], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    const [, , uid = '', gid = '', , home = '/', shell = ''] = entry.trim().split(':');
    return { name, home, shell: shell || '/bin/sh', ids: { uid: Number(uid), gid: Number(gid) } };
  } catch (error) {
    throw new DoNotRetry(`this host has no user ${name}: ${messageOf(error)}`);
  }
}
