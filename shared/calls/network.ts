import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls';
import { messageOf } from '../errors/lts-error.ts';
import { CallFailed } from './call-failed.ts';
import type { Destination } from './targets.ts';

/** Network access of calls. Tests replace it. */
export interface Network {
  /** Resolves a name to all its addresses. */
  resolve(host: string): Promise<string[]>;
  /** Opens a connection to an address. */
  connect(address: string, port: number, signal: AbortSignal): Promise<Socket>;
}

/** The network of this host. */
export const hostNetwork: Network = {
  resolve: async (host) => (await lookup(host, { all: true, verbatim: true })).map(({ address }) => address),
  connect: async (address, port, signal) => {
    const socket = connect({ host: address, port });
    try {
      await once(socket, 'connect', { signal });
      return socket;
    } catch (error) {
      socket.destroy();
      throw error;
    }
  },
};

/** Resolves `host`, or returns it if it is an address. Throws CallFailed. */
export async function addressesOf(host: string, network: Network): Promise<string[]> {
  let addresses: string[];
  try {
    addresses = isIP(host) === 0 ? await network.resolve(host) : [host];
  } catch (error) {
    throw new CallFailed(`the address of ${host} cannot be found: ${messageOf(error)}`);
  }
  if (addresses.length === 0) throw new CallFailed(`${host} has no address`);
  return addresses;
}

/**
 * Connects to the first address that answers. Throws CallFailed.
 *
 * @param role prefix of the name in the error message
 */
export async function openConnection(
  { host, port, addresses }: Destination & { addresses: readonly string[] },
  network: Network,
  signal: AbortSignal,
  role = '',
): Promise<Socket> {
  const failures: string[] = [];
  for (const address of addresses) {
    try {
      return await network.connect(address, port, signal);
    } catch (error) {
      signal.throwIfAborted();
      failures.push(messageOf(error));
    }
  }
  throw new CallFailed(`${role}${host}:${port} cannot be reached: ${failures.join('; ')}`);
}

/**
 * Starts TLS on a connection, and checks the certificate against `host`, wherever the connection leads. Throws
 * CallFailed.
 *
 * @param name name of the server in the error message
 */
export async function startTls(
  socket: Socket,
  { host, tls }: { host: string; tls: SecureContext | undefined },
  name: string,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const secure = connectTls({ socket, host, secureContext: tls, ...(isIP(host) === 0 && { servername: host }) });
  try {
    await once(secure, 'secureConnect', { signal });
    return secure;
  } catch (error) {
    secure.destroy();
    signal.throwIfAborted();
    throw new CallFailed(`no secure connection to ${name}: ${messageOf(error)}`);
  }
}
