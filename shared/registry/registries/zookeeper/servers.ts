import { lookup } from 'node:dns/promises';
import { LtsError } from '../../../errors/lts-error.ts';

/** A server of the ensemble. */
export interface Server {
  host: string;
  port: number;
  /** A resolved address of the host. Without it the system chooses. */
  address?: string;
}

/** The ZooKeeper servers and the chroot path ("" for none). */
export interface ConnectAddress {
  servers: Server[];
  chroot: string;
}

const defaultPort = 2181;

/** Parses `host[:port],[v6]:port,…[/chroot]`. Throws CONFIG_INVALID with the invalid part. */
export function parseConnect(connect: string): ConnectAddress {
  const slash = connect.indexOf('/');
  const hosts = slash < 0 ? connect : connect.slice(0, slash);
  const chroot = slash < 0 ? '' : connect.slice(slash).replace(/\/$/, '');
  if (!/^(\/[A-Za-z0-9._-]+)*$/.test(chroot)) throw invalid(connect, `"${chroot}" is not a path`);
  const servers = hosts.split(',').map((part) => parseServer(connect, part.trim()));
  return { servers, chroot };
}

function parseServer(connect: string, text: string): Server {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+))(?::(\d{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = match?.[3] === undefined ? defaultPort : Number(match[3]);
  if (host === undefined) throw invalid(connect, `"${text}" is not host:port`);
  if (port < 1 || port > 65_535) throw invalid(connect, `port ${port} is not within 1 to 65535`);
  return { host, port };
}

/** The server with the next address of its name in each round, since a name can stand for a whole ensemble. */
export async function withAddress(server: Server, round: number, resolve = lookup): Promise<Server> {
  try {
    const found = await resolve(server.host, { all: true });
    const address = found[round % found.length]?.address;
    return address === undefined ? server : { ...server, address };
  } catch {
    // The connection will report the reason.
    return server;
  }
}

function invalid(connect: string, problem: string): LtsError {
  return new LtsError(
    'CONFIG_INVALID',
    `ZooKeeper address ${JSON.stringify(connect.slice(0, 200))}: ${problem}; write host:port,host:port`,
  );
}
