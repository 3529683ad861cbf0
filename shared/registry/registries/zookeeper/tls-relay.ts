import { type AddressInfo, createServer, isIP, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import {
  accessFiles,
  checkAuthorities,
  checkCertificate,
  hasCertificate,
  readAccessFile,
} from '../../../access/access-folder.ts';
import { messageOf } from '../../../errors/lts-error.ts';
import type { Server } from './servers.ts';

const setting = 'zookeeperTls';

/** Checks the certificates for ZooKeeper. The node's own is optional, because a server need not ask for one. */
export function checkZooKeeperTls(folder: string, now: number): void {
  checkAuthorities(folder, now, setting);
  if (hasCertificate(folder)) checkCertificate(folder, now, setting);
}

/** Events of a relay: one of them comes, at most once. */
export interface RelayEvents {
  /** Called when the server is reached by TLS. The library can then connect to this port of 127.0.0.1. */
  opened(port: number): void;
  failed(cause: string): void;
}

/**
 * Relays one connection of the client library, which has no TLS, to a server that requires it. The library connects to
 * a port of this host, and its data is forwarded by TLS. The port takes only that connection: another process could
 * otherwise use the certificate of this node.
 */
export class TlsRelay {
  readonly #secure: TLSSocket;
  readonly #listener = createServer((socket) => this.#take(socket));
  readonly #events: RelayEvents;
  #library: Socket | undefined;
  #carried: Socket | undefined;
  #failure: string | undefined;
  #closed = false;

  /** Throws CONFIG_INVALID if a file of the folder cannot be read. */
  constructor(server: Server, folder: string, events: RelayEvents) {
    this.#events = events;
    this.#secure = connect(optionsOf(server, folder));
    this.#secure.setNoDelay();
    this.#secure.once('secureConnect', () => this.#listen());
    this.#secure.on('error', (error) => this.#fail(explainFailure(error, folder)));
    this.#secure.once('close', () => this.#fail('the server closed the connection'));
    this.#listener.on('error', (error) => this.#fail(`no port of this host is free: ${messageOf(error)}`));
  }

  /**
   * The reason why the connection to the server has failed. Undefined if it has not, or if the server closed it without
   * an error.
   */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Registers the socket of the library, so that no other connection is accepted. */
  expect(library: Socket | undefined): void {
    this.#library = library;
  }

  close(): void {
    this.#closed = true;
    this.#listener.close();
    this.#secure.destroy();
    this.#carried?.destroy();
  }

  #listen(): void {
    this.#listener.listen({ host: '127.0.0.1', port: 0 }, () => {
      if (!this.#closed) this.#events.opened((this.#listener.address() as AddressInfo).port);
    });
  }

  #take(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    if (this.#closed || this.#carried !== undefined || !isOtherEnd(socket, this.#library)) return void socket.destroy();
    this.#carried = socket.setNoDelay();
    this.#listener.close();
    // The end comes through the pipe behind all data: the last answer may say that the session has expired.
    socket.pipe(this.#secure).pipe(socket);
  }

  #fail(cause: string): void {
    if (this.#closed) return;
    if (this.#library === undefined) {
      this.close();
      return this.#events.failed(cause);
    }
    this.#failure ??= cause;
    if (this.#carried === undefined) this.#library.destroy();
    else this.#carried.end();
  }
}

/** Whether the accepted connection is the one that this socket has opened. */
function isOtherEnd({ remoteAddress, remotePort }: Socket, opened: Socket | undefined): boolean {
  return remotePort !== undefined && remotePort === opened?.localPort && remoteAddress === opened.localAddress;
}

/** Options of a connection. The files are read for each, so that new certificates are used. */
function optionsOf({ host, port, address }: Server, folder: string): ConnectionOptions {
  const read = (name: string): Buffer => readAccessFile(folder, name, setting);
  return {
    host: address ?? host,
    port,
    // The certificate must be valid for the name in the connection string, whatever address it has now.
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ca: read(accessFiles.authorities),
    ...(hasCertificate(folder) ? { cert: read(accessFiles.certificate), key: read(accessFiles.key) } : {}),
  };
}

/** Explains a failed TLS connection, with the remedy. */
function explainFailure(error: Error, folder: string): string {
  const message = messageOf(error);
  if (/alert/.test(message)) {
    const alert = /alert ([a-z ]+)/.exec(message)?.[1] ?? message;
    const certificate = join(folder, accessFiles.certificate);
    return hasCertificate(folder)
      ? `it refuses the certificate ${certificate}: ${alert}`
      : `it wants a certificate of this node, but there is no ${certificate}: ${alert}`;
  }
  if (/before secure TLS connection|wrong version number/.test(message))
    return 'it does not speak TLS at this port; name its secureClientPort';
  if (/certificate|altnames/.test(message))
    return `its certificate is not accepted with ${join(folder, accessFiles.authorities)}: ${message}`;
  return message;
}
