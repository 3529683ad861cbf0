import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { checkServerCertificate, consoleFiles, type Identity } from '../../shared/access/access-folder.js';
import { watchFolder } from '../../shared/access/access-warnings.js';
import { LastGood } from '../../shared/access/last-good.js';
import { formatAddress } from '../../shared/config/kinds.js';
import { cannotListen } from '../../shared/grpc/listen.js';
import type { Logger } from '../../shared/log/logger.js';
import { type Clock, systemClock, type Timer } from '../../shared/time/clock.js';
import { every } from '../../shared/time/every.js';
import type { ConsoleConfig } from './config.js';
import { Polls } from './live/polls.js';
import { createRoutes } from './routes.js';
import { Gateway } from './rpc/gateway.js';

/** A running console. */
export interface RunningConsole {
  /** Listen address, as host:port. */
  readonly address: string;
  /** URL for browsers. */
  readonly url: string;
  readonly lines: readonly string[];
  /** Ends the event streams of open pages and closes the server. Never rejects. */
  drain(): Promise<void>;
}

const certificatePollMs = 1_000;
/**
 * Keep-alive timeout. A load balancer answers 502 if it sends a request while the console closes the connection, so it
 * must close first. Google's keep idle connections for 600 s, the longest of the common ones.
 */
const idleTimeoutMs = 620_000;

/** Starts the console, even if the gateway is down. Rejects with CONFIG_INVALID. */
export async function startConsole(
  config: ConsoleConfig,
  { log, clock = systemClock }: { log: Logger; clock?: Clock },
): Promise<RunningConsole> {
  const { access, listen } = config;
  const identity = access === undefined ? undefined : new LastGood(() => readIdentity(access, clock), clock);
  const gateway = new Gateway(formatAddress(config.target), access, clock);
  const answer = getRequestListener(
    createRoutes(config, { gateway, polls: new Polls(gateway, clock), log, clock }).fetch,
  );
  const server =
    identity === undefined
      ? createServer((request, response) => void answer(request, response))
      : createTlsServer(identity.value, (request, response) => void answer(request, response));
  server.keepAliveTimeout = idleTimeoutMs;
  const port = await listenOn(server, listen.host, listen.port).catch((error: unknown) => {
    gateway.close();
    throw error;
  });
  const renewal = identity && renewCertificate(server as TlsServer, identity, clock);
  const warnings = access === undefined ? undefined : watchFolder(access, log, clock);
  const address = formatAddress({ host: listen.host, port });
  const url = `${access === undefined ? 'http' : 'https'}://${address}${config.basePath}`;
  return {
    address,
    url,
    lines: [`Open ${url}`],
    drain: async () => {
      renewal?.cancel();
      warnings?.cancel();
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeAllConnections();
      await closed;
      gateway.close();
    },
  };
}

function listenOn(server: Server | TlsServer, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(cannotListen(host, port, error)));
    server.listen({ host, port }, () => resolve((server.address() as AddressInfo).port));
  });
}

function readIdentity(folder: string, clock: Clock): Identity {
  return checkServerCertificate(folder, clock.now(), ['serverAuth'], consoleFiles(folder));
}

/** Uses a new certificate as soon as it is in the folder. Open connections stay. */
function renewCertificate(server: TlsServer, identity: LastGood<Identity>, clock: Clock): Timer {
  let used = identity.value;
  return every(clock, certificatePollMs, () => {
    if (identity.value.cert.equals(used.cert)) return;
    used = identity.value;
    server.setSecureContext(used);
  });
}
