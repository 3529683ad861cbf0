import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/**
 * Whether a process has the connection between these ports of 127.0.0.1, which identifies the callers of a server.
 * Reads /proc of Linux.
 */
export function isCaller(pid: number, port: number, serverPort: number): boolean {
  const inode = socketOf(port, serverPort);
  if (inode === undefined) return false;
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).some((fd) => target(`${folder}/${fd}`) === `socket:[${inode}]`);
  } catch {
    // The process has ended.
    return false;
  }
}

/** Returns the inode of a connection. Its local port alone is ambiguous, since connections to other servers may share it. */
function socketOf(port: number, serverPort: number): string | undefined {
  const address = (each: number): string => `0100007F:${each.toString(16).toUpperCase().padStart(4, '0')}`;
  const line = readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .find((text) => text.includes(`: ${address(port)} ${address(serverPort)} `));
  return line?.trim().split(/\s+/)[9];
}

function target(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    // The file was closed in the meantime.
    return undefined;
  }
}
