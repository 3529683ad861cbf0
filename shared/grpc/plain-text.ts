import { lookup } from 'node:dns/promises';
import { type AddressInfo, createServer, isIP, type Server as NetServer, type Socket } from 'node:net';
import {
  experimental,
  type Metadata,
  type Server,
  ServerCredentials,
  ServerInterceptingCall,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { callerKey } from '../access/passed-caller.ts';
import type { Logger } from '../log/logger.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { every } from '../time/every.ts';
import type { Authorize } from './handlers.ts';
import { helloTimeoutMs } from './options.ts';

/*
 * A port that accepts plain text beside TLS, for the time in which the callers of a running cluster change from one to
 * the other. The first byte of a connection identifies the protocol, so no address changes anywhere.
 */

/** The first byte of every TLS connection. HTTP/2 in plain text begins with "PRI". */
const tlsHandshake = 0x16;
const reportIntervalMs = 60_000;
/** Maximum number of hosts in a line of the log. */
const maxLoggedHosts = 20;

/** Marks the metadata of plain-text calls. The mark is not in the metadata itself, which callers control. */
const plainCalls = new WeakSet<Metadata>();

const markPlainCalls: ServerInterceptor = (_method, call) =>
  new ServerInterceptingCall(call, {
    start: (next) =>
      next({
        onReceiveMetadata: (metadata, pass) => {
          plainCalls.add(metadata);
          // A gateway in plain text knows no names, so the audit would show an invented one.
          metadata.remove(callerKey);
          pass(metadata);
        },
      }),
  });

/** Checks callers by TLS. Those in plain text have no tokens: where the port accepts them, they may call everything. */
export function exceptPlainText(authorize: Authorize): Authorize {
  return (call) => (plainCalls.has(call.metadata) ? undefined : authorize(call));
}

/** The functions that close the ports of servers that accept both TLS and plain text. */
const closers = new WeakMap<Server, () => void>();

/** Stops accepting connections on a port for both TLS and plain text. Open ones stay. */
export function stopAccepting(server: Server): void {
  closers.get(server)?.();
}

/** Serves TLS and plain text on one port. Resolves with the port, which the system chose when 0 was asked for. */
export async function listenForBoth(
  server: Server,
  host: string,
  port: number,
  credentials: ServerCredentials,
  log: Logger,
  clock: Clock = systemClock,
): Promise<number> {
  const withoutTls = experimental.createServerCredentialsWithInterceptors(ServerCredentials.createInsecure(), [
    markPlainCalls,
  ]);
  const secure = server.createConnectionInjector(credentials);
  const plain = server.createConnectionInjector(withoutTls);
  const callers = new PlainCallers();
  const accept = (socket: Socket): void => {
    const silent = clock.after(helloTimeoutMs, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.once('close', () => silent.cancel());
    socket.once('data', (first: Buffer) => {
      silent.cancel();
      // The server finds these bytes again when it takes the connection.
      socket.pause();
      socket.unshift(first);
      if (first[0] === tlsHandshake) return secure.injectConnection(socket);
      callers.add(socket);
      plain.injectConnection(socket);
    });
  };
  const opened = await openAll(host, port, accept);
  const reports = every(clock, reportIntervalMs, () => callers.report(log));
  closers.set(server, () => {
    reports.cancel();
    for (const each of opened.servers) each.close();
  });
  return opened.port;
}

/** Opens the port at all addresses of the host, since localhost has two. Skips an address that this machine lacks. */
async function openAll(
  host: string,
  port: number,
  accept: (socket: Socket) => void,
): Promise<{ servers: readonly NetServer[]; port: number }> {
  const addresses = isIP(host) === 0 ? await lookup(host, { all: true }) : [{ address: host }];
  const servers: NetServer[] = [];
  let failure: unknown;
  let chosen = port;
  for (const { address } of addresses) {
    const server = createServer(accept);
    try {
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject);
        server.listen({ host: address, port: chosen }, resolve);
      });
      chosen = (server.address() as AddressInfo).port;
      servers.push(server);
    } catch (error) {
      failure = error;
    }
  }
  if (servers.length === 0) throw failure;
  return { servers, port: chosen };
}

/** Tracks the callers that still use plain text. */
class PlainCallers {
  readonly #open = new Set<Socket>();
  /** Hosts whose connections have ended since the last report. */
  readonly #disconnectedHosts = new Set<string>();

  add(socket: Socket): void {
    const host = socket.remoteAddress ?? 'unknown';
    this.#open.add(socket);
    socket.once('close', () => {
      this.#open.delete(socket);
      if (this.#disconnectedHosts.size < maxLoggedHosts) this.#disconnectedHosts.add(host);
    });
  }

  report(log: Logger): void {
    const hosts = new Set([
      ...this.#disconnectedHosts,
      ...[...this.#open].map(({ remoteAddress }) => remoteAddress ?? 'unknown'),
    ]);
    this.#disconnectedHosts.clear();
    if (hosts.size > 0)
      log.warn('access.plain_text', { connections: this.#open.size, hosts: [...hosts].slice(0, maxLoggedHosts) });
  }
}
