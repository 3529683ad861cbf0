import type { Server, ServerCredentials } from '@grpc/grpc-js';
import { servedBy } from '../../../shared/access/rpc-table.ts';
import { formatAddress, isLoopback } from '../../../shared/config/address.ts';
import type { Health } from '../../../shared/grpc/health.ts';
import { InProcessServer } from '../../../shared/grpc/in-process-server.ts';
import { createServer, type ListenSettings, requireFree, serveAt, shutDown } from '../../../shared/grpc/listen.ts';
import { announcingAlone } from '../../../shared/grpc/lone-server.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';

/** The place where a tracker is called: a port, or an address in this process. */
export interface Endpoint {
  readonly server: Pick<Server, 'addService'>;
  /** Rejects with CONFIG_INVALID if the address is taken. */
  requireFree(): Promise<void>;
  /** Begins to serve, on a port with health too. Resolves with host:port. */
  listen(health: Health, credentials: ServerCredentials | undefined): Promise<string>;
  /** Lets open calls finish for a moment, then ends them. */
  close(): Promise<void>;
}

export const callsTimeoutMs = 500;

/** Returns the endpoint at the listen address. */
export function portEndpoint(
  settings: ListenSettings & { reflection: boolean | undefined },
  log: Logger,
  clock: Clock,
  isAlone = false,
): Endpoint {
  const server = createServer(log);
  const { host, port } = settings.listen;
  return {
    server: isAlone ? announcingAlone(server, port) : server,
    requireFree: () => requireFree(host, port),
    listen: async (health, credentials) => {
      health.addTo(server);
      if (settings.reflection ?? isLoopback(host))
        (await import('../../../shared/grpc/reflection.ts')).addReflection(server, servedBy('tracker'));
      return formatAddress({ host, port: await serveAt(settings, server, credentials, log) });
    },
    close: () => shutDown(server, callsTimeoutMs, clock),
  };
}

/** Returns an endpoint that only this thread can call. */
export function inProcessEndpoint(clock: Clock): Endpoint {
  const server = new InProcessServer(clock);
  return {
    server,
    requireFree: async () => undefined,
    listen: async () => {
      server.listen();
      return server.address;
    },
    close: async () => server.close(),
  };
}
