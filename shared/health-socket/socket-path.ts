import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { relative, resolve } from 'node:path';
import { LtsError } from '../errors/lts-error.ts';

/** Maximum length in bytes of a socket path on every system (macOS: 104 with the terminator). */
const maxPathBytes = 103;
const maxNameLength = '/task-tracker.4194304.0123abcd.sock'.length;

/** Marks the sockets of this host (in a container: of this container) in a folder that several may share. */
function hostMark(): string {
  return createHash('sha256').update(hostname()).digest('hex').slice(0, 4);
}

/** Folder of the sockets of all processes that have this data folder. Throws CONFIG_INVALID when its path is too long. */
export function socketFolder(dataDir: string): string {
  const whole = resolve(dataDir, 'self');
  const fits = [whole, relative(process.cwd(), whole)].find(
    (folder) => Buffer.byteLength(folder) + maxNameLength <= maxPathBytes,
  );
  if (fits !== undefined) return fits;
  throw new LtsError(
    'CONFIG_INVALID',
    `data-dir: a socket in ${whole} has a longer path than the ${maxPathBytes} bytes that systems allow; choose a shorter --data-dir`,
  );
}

/** A unique socket name, made of service, process and a random mark. */
export function socketName(service: string, pid: number, mark: string): string {
  return `${service}.${pid}.${hostMark()}${mark}.sock`;
}

/** Parses a socket name. Returns undefined if it is not from this host. */
export function parseSocketName(name: string): { service: string; pid: number } | undefined {
  const [, service, pid, host] = /^([a-z-]+)\.(\d+)\.([0-9a-f]{4})[0-9a-f]{4}\.sock$/.exec(name) ?? [];
  return service !== undefined && host === hostMark() ? { service, pid: Number(pid) } : undefined;
}
