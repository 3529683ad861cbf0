import { type AddressInfo, createServer as createNetServer } from 'node:net';
import { logVerbosity, Server, ServerCredentials, setLogVerbosity } from '@grpc/grpc-js';
import type { Address } from '../config/address.ts';
import { LtsError } from '../errors/lts-error.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { serverOptions } from './options.ts';
import { listenForBoth, stopAccepting } from './plain-text.ts';
import { addProtocolService } from './protocol-service.ts';
import { widenWindows } from './server-windows.ts';

/** A server with the options and the protocol check that every server here has. */
export function createServer(log: Logger = silentLogger): Server {
  // Silences the library's own output, because its errors are reported with our messages.
  setLogVerbosity(logVerbosity.NONE);
  const server = new Server(serverOptions);
  widenWindows(server, log);
  addProtocolService(server, log);
  return server;
}

/** Translates the system's error to plain words. */
function describeListenError(message: string): string {
  if (message.includes('EADDRINUSE')) return 'another process listens there';
  if (message.includes('EADDRNOTAVAIL')) return 'this machine does not have that address';
  if (message.includes('EACCES')) return 'this user has no right to that port';
  return message;
}

function targetOf(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** The error for an address on which a server cannot listen. */
export function cannotListen(host: string, port: number, error: Error): LtsError {
  const what = `cannot listen on ${targetOf(host, port)}: ${describeListenError(error.message)}`;
  return new LtsError('CONFIG_INVALID', `${what}; choose another address`, { cause: error });
}

/** Rejects with CONFIG_INVALID if the address is not free now. Lets a service fail before it starts other work. */
export async function requireFree(host: string, port: number): Promise<void> {
  if (port !== 0) await freePort(host, port);
}

/** Returns the port if it is free now, or any free one for 0. Rejects with CONFIG_INVALID. */
export function freePort(host: string, port: number): Promise<number> {
  const probe = createNetServer();
  return new Promise((resolve, reject) => {
    probe.once('error', (error) => reject(cannotListen(host, port, error)));
    probe.listen({ host, port, exclusive: true }, () => {
      const bound = (probe.address() as AddressInfo).port;
      probe.close(() => resolve(bound));
    });
  });
}

/** The listen settings of a service. */
export interface ListenSettings {
  listen: Address;
  /** Whether the port accepts plain text beside TLS. */
  acceptPlainText: boolean;
}

/**
 * Binds and serves, in plain text without credentials. Resolves with the port, which the system chose when 0 was asked
 * for.
 */
export async function serveAt(
  { listen: { host, port }, acceptPlainText }: ListenSettings,
  server: Server,
  credentials: ServerCredentials | undefined,
  log: Logger,
): Promise<number> {
  if (credentials === undefined || !acceptPlainText) return listen(server, host, port, credentials);
  try {
    return await listenForBoth(server, host, port, credentials, log);
  } catch (error) {
    throw cannotListen(host, port, error as Error);
  }
}

/** Binds and serves. Resolves with the port, which the system chose when 0 was asked for. */
export function listen(
  server: Server,
  host: string,
  port: number,
  credentials: ServerCredentials = ServerCredentials.createInsecure(),
): Promise<number> {
  const target = targetOf(host, port);
  return new Promise((resolve, reject) => {
    server.bindAsync(target, credentials, (error, bound) => {
      if (error) reject(cannotListen(host, port, error));
      else resolve(bound);
    });
  });
}

/** Lets open calls finish for graceMs, then ends them. */
export async function shutDown(server: Server, graceMs: number, clock: Clock = systemClock): Promise<void> {
  stopAccepting(server);
  await new Promise<void>((resolve) => {
    const timer = clock.after(graceMs, () => {
      server.forceShutdown();
      resolve();
    });
    server.tryShutdown(() => {
      timer.cancel();
      resolve();
    });
  });
}
