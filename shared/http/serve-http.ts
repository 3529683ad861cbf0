import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { LastGood } from '../access/last-good.ts';
import type { ServerTls } from '../access/server-access.ts';
import { type Address, formatAddress } from '../config/address.ts';
import { cannotListen } from '../grpc/listen.ts';
import type { Clock, Timer } from '../time/clock.ts';
import { withDeadline } from '../time/deadline.ts';
import { every } from '../time/every.ts';

/** A listening HTTP or HTTPS server. */
export interface HttpServer {
  /** Listen address, as host:port. */
  readonly address: string;
  /** Scheme and address, without a path. */
  readonly origin: string;
  /** Ends all connections, those with an open request after `graceMs`. Never rejects. */
  close(graceMs?: number): Promise<void>;
}

const certificatePollMs = 1_000;
/**
 * Keep-alive timeout. A load balancer answers 502 if it sends a request while the server closes the connection, so it
 * must close first. Google's keep idle connections for 600 s, the longest of the common ones.
 */
const idleTimeoutMs = 620_000;

/** Limit of a request's URL and headers. The URL of the console's events has a page's task id several times, 3 KB each. */
const maxHeaderSize = 64 * 1024;

/** Serves HTTP, or HTTPS with an identity. Rejects with CONFIG_INVALID if the address cannot be used. */
export async function serveHttp(
  { host, port }: Address,
  identity: LastGood<ServerTls> | undefined,
  answer: RequestListener,
  clock: Clock,
): Promise<HttpServer> {
  const tls = identity && { ...identity.value, requestCert: identity.value.ca !== undefined };
  const server =
    tls === undefined ? createServer({ maxHeaderSize }, answer) : createTlsServer({ ...tls, maxHeaderSize }, answer);
  server.keepAliveTimeout = idleTimeoutMs;
  // The server's own list lacks the connections that have not finished their TLS handshake.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(cannotListen(host, port, error)));
    server.listen({ host, port }, resolve);
  });
  const renewal = identity && renewCertificate(server as TlsServer, identity, clock);
  const address = formatAddress({ host, port: (server.address() as AddressInfo).port });
  return {
    address,
    origin: `${identity === undefined ? 'http' : 'https'}://${address}`,
    close: async (graceMs = 0) => {
      renewal?.cancel();
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      if (graceMs > 0) await withDeadline(closed, graceMs, 'open requests', clock).catch(() => undefined);
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

/** Uses a new certificate as soon as it is in the folder. Open connections stay. */
function renewCertificate(server: TlsServer, identity: LastGood<ServerTls>, clock: Clock): Timer {
  let used = identity.value;
  return every(clock, certificatePollMs, () => {
    if (isDeepStrictEqual(identity.value, used)) return;
    used = identity.value;
    server.setSecureContext(used);
  });
}
