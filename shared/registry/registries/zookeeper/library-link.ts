import {
  type ConnectionManager,
  createClient,
  Exception,
  type Response,
  type ZooKeeperClient,
} from 'node-zookeeper-client';
import { messageOf } from '../../../errors/lts-error.ts';
import { FrameReader } from './frames.ts';
import type { Server } from './servers.ts';
import { TlsRelay } from './tls-relay.ts';

/** The identity of a ZooKeeper session, and the last transaction that it has seen. */
export interface SessionKey {
  id: Buffer;
  password: Buffer;
  zxid: bigint;
}

/** Events of a link. `ended` comes exactly once and last. */
export interface LinkEvents {
  connected(): void;
  ended(cause: string, expired: boolean): void;
}

/** The cause of a connection that the server has closed without an error. */
export const closedByServer: string = 'the server closed the connection';

// States inside the library's ConnectionManager.
const connecting = 1;
const sessionExpired = -3;
/** The code for a session that has moved to another server. The connection is permanently dead. */
const sessionMoved = -118;
const movedAway = 'the session has moved to another server';
/** The code with which a server closes a session that has not logged in. */
const loginRequired = -124;
const knownCodes = new Set(Object.values(Exception).filter((value) => typeof value === 'number'));

/**
 * A connection to one server, with a client object of the library that lives as long as the connection.
 *
 * The library would reconnect by itself, with half a packet of the old connection in its buffer, all watches in one
 * packet that a server may refuse, and old requests still queued. It also throws out of the socket's handler on unknown
 * codes. Therefore it never reconnects here, gets whole frames only, and a throw ends the link.
 */
export class LibraryLink {
  readonly client: ZooKeeperClient;
  readonly #manager: ConnectionManager;
  readonly #deliver: (frame: Buffer) => void;
  readonly #events: LinkEvents;
  readonly #frames = new FrameReader();
  readonly #server: Server;
  /** Folder with certificates. Undefined means plain text. */
  readonly #tls: string | undefined;
  #relay: TlsRelay | undefined;
  #zxid: bigint;
  #unknownCode: number | undefined;
  #ended = false;

  constructor(
    server: Server,
    tls: string | undefined,
    sessionTimeoutMs: number,
    key: SessionKey | undefined,
    events: LinkEvents,
  ) {
    this.#server = server;
    this.#tls = tls;
    this.#events = events;
    this.#zxid = key?.zxid ?? 0n;
    // The server's address is put in by #connect: the library cannot parse IPv6.
    this.client = createClient('placeholder:1', {
      sessionTimeout: sessionTimeoutMs,
      spinDelay: 0,
      retries: 0,
      ...(key === undefined ? {} : { sessionId: key.id, sessionPassword: key.password }),
    });
    const manager = this.client.connectionManager;
    this.#manager = manager;
    manager.zxid.writeBigInt64BE(this.#zxid);
    this.#deliver = manager.onSocketData.bind(manager);
    manager.onSocketData = (bytes) => this.#receive(bytes);
    const queue = manager.queue.bind(manager);
    manager.queue = (request, answered) =>
      queue(request, (error, response) => {
        this.#checkResults(response);
        if (!this.#ended) answered?.(error, response);
      });
    this.client.on('connected', () => !this.#ended && events.connected());
    this.client.on('expired', () => this.end('the session has expired', true));
    this.client.on('authenticationFailed', () => this.end('authentication failed'));
  }

  /** Connects. This may end the link at once. */
  open(): void {
    const { host, port, address } = this.#server;
    if (this.#tls === undefined) return this.#connect(address ?? host, port);
    try {
      this.#relay = new TlsRelay(this.#server, this.#tls, {
        opened: (relayPort) => this.#connect('127.0.0.1', relayPort),
        failed: (cause) => this.end(cause),
      });
    } catch (error) {
      this.end(messageOf(error));
    }
  }

  #connect(host: string, port: number): void {
    let connected = false;
    this.#manager.findNextServer = (callback) => {
      if (!connected) callback({ host, port });
      connected = true;
    };
    try {
      this.client.connect();
      const socket = this.#manager.socket;
      this.#relay?.expect(socket);
      let cause = closedByServer;
      socket?.once('error', (error) => {
        cause = messageOf(error);
      });
      // The library emits no event for a connection that never opened.
      socket?.once('close', () => this.end(this.#relay?.failure ?? cause));
    } catch (error) {
      this.end(messageOf(error));
    }
  }

  get key(): SessionKey {
    return { id: this.client.getSessionId(), password: this.client.getSessionPassword(), zxid: this.#zxid };
  }

  /** The number of requests so far. The library cannot go beyond 2^31 - 1. */
  get requests(): number {
    return this.#manager.xid;
  }

  /** The error code of the current answer, if the library does not know it and received -1 instead. */
  get unknownCode(): number | undefined {
    return this.#unknownCode;
  }

  /** Retires the client object: its socket is destroyed, it never connects again, and its events are ignored. */
  end(cause: string, expired = false): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#manager.state = sessionExpired;
    if (this.#manager.connectTimeoutHandler) clearTimeout(this.#manager.connectTimeoutHandler);
    this.#manager.socket?.destroy();
    this.#relay?.close();
    this.#events.ended(cause, expired);
  }

  #receive(bytes: Buffer): void {
    try {
      for (const frame of this.#frames.push(bytes)) {
        if (this.#ended) return;
        this.#take(frame);
      }
    } catch (error) {
      this.end(`the server sent an invalid answer: ${messageOf(error)}`);
    }
  }

  /** Checks the result codes within the answer to a transaction, where the library also throws on unknown ones. */
  #checkResults(response: Response | undefined): void {
    const failed = response?.payload?.results?.find(({ err }) => err !== undefined && err !== 0);
    if (failed?.err === undefined || knownCodes.has(failed.err)) return;
    if (failed.err === sessionMoved) return this.end(movedAway);
    this.#unknownCode = failed.err;
    failed.err = -1;
  }

  #take(frame: Buffer): void {
    this.#unknownCode = undefined;
    if (this.#manager.state !== connecting) {
      const xid = frame.readInt32BE(4);
      const zxid = frame.readBigInt64BE(8);
      const code = frame.readInt32BE(16);
      if (xid >= 0 && zxid > this.#zxid) this.#zxid = zxid;
      if (code === sessionMoved) return this.end(movedAway);
      if (code === loginRequired) return this.end('the server requires a login; set --zookeeper-login');
      if (xid >= 0 && !knownCodes.has(code)) {
        this.#unknownCode = code;
        frame.writeInt32BE(-1, 16);
      }
    }
    this.#deliver(frame);
  }
}
