import { once } from 'node:events';
import { type IncomingMessage, request, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { formatAddress } from '../config/address.ts';
import { messageOf } from '../errors/lts-error.ts';
import type { Proxy } from './connections.ts';
import { startTls } from './network.ts';
import { CallFailed } from './call-failed.ts';
import type { Destination } from './targets.ts';

/** The answer of a proxy to CONNECT. A refusal has no text of the proxy, which could repeat the credentials. */
export type Tunnel = { socket: Socket } | { status: number; refusal: string };

/**
 * Asks a proxy for a tunnel (RFC 9110, 9.3.6). Closes the connection if it is refused. Throws CallFailed without an
 * answer.
 */
export async function openTunnel(toProxy: Socket, proxy: Proxy, to: Destination, signal: AbortSignal): Promise<Tunnel> {
  const [name, authority] = [`the proxy ${formatAddress(proxy)}`, formatAddress(to)];
  const socket = proxy.isTls ? await startTls(toProxy, proxy, name, signal) : toProxy;
  const sent = request({
    method: 'CONNECT',
    path: authority,
    headers: {
      host: authority,
      connection: 'keep-alive',
      ...(proxy.authorization !== undefined && { 'proxy-authorization': proxy.authorization }),
    },
    createConnection: () => socket,
  });
  // Errors after the wait below reach the user of the tunnel.
  for (const each of [sent, socket]) each.on('error', () => undefined);
  try {
    const answer = await once(sent.end(), 'connect', { signal });
    const [{ statusCode: status = 0 }, , head] = answer as [IncomingMessage, Socket, Buffer];
    if (status < 200 || status > 299) {
      socket.destroy();
      return { status, refusal: `${name} answers CONNECT ${authority} with ${status} ${STATUS_CODES[status] ?? ''}` };
    }
    // An HTTP/2 server sends first, and its bytes can arrive with the answer.
    if (head.length > 0) socket.unshift(head);
    return { socket };
  } catch (error) {
    socket.destroy();
    signal.throwIfAborted();
    throw new CallFailed(`${name} has not answered CONNECT ${authority}: ${messageOf(error)}`);
  }
}
