import { isIP } from 'node:net';
import { LtsError } from '../../../errors/lts-error.ts';
import type { Logger } from '../../../log/logger.ts';
import { Outage } from '../../../log/outage.ts';
import { backoffMs } from '../../../time/backoff.ts';
import type { Clock, Timer } from '../../../time/clock.ts';
import { withDeadline } from '../../../time/deadline.ts';
import { oneTimeEvent } from '../../../one-time-event.ts';
import { Listeners } from '../../listeners.ts';
import type { RegistryState, Subscription } from '../../registry.ts';
import { Connection } from './connection.ts';
import { closedByServer, type SessionKey } from './library-link.ts';
import { type Server, withAddress } from './servers.ts';

export interface SessionOptions {
  servers: readonly Server[];
  /** Folder with certificates for TLS. Undefined means plain text. */
  tls: string | undefined;
  /** user:password for the digest login. */
  login: Buffer | undefined;
  sessionTimeoutMs: number;
  maxRequests: number;
  clock: Clock;
  log: Logger;
  random: () => number;
}

/**
 * Maintains a ZooKeeper session across connections, and replaces it when it ends.
 *
 * - CONNECTED: the present connection is good. Everything is read again at the start of each such period.
 * - SUSPENDED: the connection ended, and the same session continues on the next server.
 * - LOST: the server reported that the session has expired, or nothing was heard for the whole session time. In the
 *   second case the old session id is still offered first: its nodes may exist, and are adopted instead of becoming
 *   orphans until they expire.
 *
 * There is always SUSPENDED between two other states. This class owns the session id and password, the time of the last
 * sign of life, and the present connection.
 */
export class Session {
  readonly #options: SessionOptions;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #outage: Outage;
  readonly #states: Listeners<RegistryState>;
  readonly #periods: Listeners<Connection | undefined>;
  readonly #firstContact = oneTimeEvent();
  readonly #stop = new AbortController();
  readonly #servers: Server[];
  #state: RegistryState = 'LOST';
  #connection: Connection | undefined;
  /** The connection that exists now, with or without its handshake. */
  #current: Connection | undefined;
  #key: SessionKey | undefined;
  #sessionMs: number;
  #aliveAt = 0;
  #lostTimer: Timer | undefined;
  #running: Promise<void> | undefined;
  #hasConnected = false;
  #lastFailure = 'no attempt has ended yet';

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#clock = options.clock;
    this.#log = options.log;
    this.#outage = new Outage(options.log, options.clock);
    this.#states = new Listeners(options.log);
    this.#periods = new Listeners(options.log);
    this.#sessionMs = options.sessionTimeoutMs;
    // Each client starts at a random server, so that clients spread over the ensemble.
    const first = Math.floor(options.random() * options.servers.length);
    this.#servers = [...options.servers.slice(first), ...options.servers.slice(0, first)];
  }

  get state(): RegistryState {
    if (this.#state !== 'CONNECTED' && this.#state !== 'SUSPENDED') return this.#state;
    if (this.#clock.monotonic() >= this.#aliveAt + this.#sessionMs) return 'LOST';
    return this.#connection?.stalled ? 'SUSPENDED' : this.#state;
  }

  /** Whether a leader may act: its lease is shorter than the session, so that it ends before ZooKeeper names another. */
  get leased(): boolean {
    return this.state === 'CONNECTED' && this.#clock.monotonic() < this.#aliveAt + (this.#sessionMs * 2) / 3;
  }

  /** The connection of the current period. */
  get connection(): Connection | undefined {
    return this.#connection;
  }

  /** The session of the current or, between two, of the last period; 0 when it has ended. */
  get sessionId(): bigint {
    return this.#state === 'LOST' ? 0n : (this.#key?.id.readBigUInt64BE() ?? 0n);
  }

  /** Returns the current connection. Throws REGISTRY_UNAVAILABLE without one. */
  require(): Connection {
    if (this.#connection?.open && this.state === 'CONNECTED') return this.#connection;
    throw new LtsError('REGISTRY_UNAVAILABLE', `ZooKeeper does not answer (${this.state}): ${this.#lastFailure}`);
  }

  onState(listener: (state: RegistryState) => void): Subscription {
    return this.#states.add(listener);
  }

  /** Called with the connection at the beginning of each period, before the state changes, and with undefined at its end. */
  onPeriod(listener: (connection: Connection | undefined) => void): Subscription {
    return this.#periods.add(listener);
  }

  /**
   * Starts to connect and resolves at the first connection. Rejects with REGISTRY_UNAVAILABLE at the deadline, while it
   * continues to try.
   */
  async start(deadlineMs: number): Promise<void> {
    this.#running ??= this.#run();
    const timer = this.#clock.after(deadlineMs, () => {
      const servers = this.#servers.map(({ host, port }) => `${host}:${port}`).join(', ');
      this.#firstContact.reject(
        new LtsError(
          'REGISTRY_UNAVAILABLE',
          `no ZooKeeper session within ${deadlineMs} ms from ${servers}: ${this.#lastFailure}`,
        ),
      );
    });
    try {
      await this.#firstContact.promise;
    } finally {
      timer.cancel();
    }
  }

  /** Ends the session on the server if that is possible at once. Otherwise its ephemeral nodes go when it expires. */
  async close(): Promise<void> {
    if (this.#state === 'CLOSED') return;
    this.#stop.abort(new Error('closed'));
    this.#firstContact.reject(new LtsError('CANCELLED', 'the registry was closed'));
    if (this.#connection !== undefined) await this.#connection.closeSession(Math.min(this.#sessionMs / 3, 2_000));
    else this.#current?.end('closed');
    await this.#running;
    this.#lostTimer?.cancel();
    this.#set('CLOSED');
  }

  async #run(): Promise<void> {
    for (let tries = 0; !this.#stop.signal.aborted; tries++) {
      const server = await this.#serverOf(tries);
      if (this.#stop.signal.aborted) return;
      const openedAt = this.#clock.monotonic();
      const { cause, expired } = await this.#connect(server);
      if (this.#stop.signal.aborted) return;
      const mayNeedTls = cause === closedByServer && !this.#hasConnected && this.#options.tls === undefined;
      const advice = mayNeedTls ? '; if this is its secure port, set --zookeeper-tls' : '';
      this.#lastFailure = `${server.host}:${server.port}: ${cause}${advice}`;
      this.#outage.count('failures');
      const again = expired && this.#key !== undefined;
      if (expired) this.#endSession(cause);
      // An ended session is replaced at once. A connection that lasted resets the backoff.
      if (again) continue;
      if (this.#clock.monotonic() - openedAt > this.#sessionMs) tries = 0;
      const pauseMs = backoffMs(
        Math.floor(tries / this.#servers.length),
        20,
        Math.min(1_000, this.#sessionMs / 5),
        this.#options.random,
      );
      await this.#clock.sleep(pauseMs, this.#stop.signal).catch(() => undefined);
    }
  }

  /** Returns the servers in turn, and in later rounds the addresses of each name in turn. */
  async #serverOf(tries: number): Promise<Server> {
    const server = this.#servers[tries % this.#servers.length] as Server;
    const round = Math.floor(tries / this.#servers.length);
    if (round === 0 || isIP(server.host) !== 0) return server;
    const found = withAddress(server, round);
    return withDeadline(found, this.#handshakeTimeoutMs, `looking up ${server.host}`, this.#clock).catch(() => server);
  }

  get #handshakeTimeoutMs(): number {
    const { sessionTimeoutMs } = this.#options;
    return Math.max(250, Math.min(sessionTimeoutMs / this.#servers.length, sessionTimeoutMs / 3));
  }

  /** Runs a connection from beginning to end. */
  #connect(server: Server): Promise<{ cause: string; expired: boolean }> {
    return new Promise((resolve) => {
      const { tls, login, sessionTimeoutMs, maxRequests, clock } = this.#options;
      const connection = new Connection({
        server,
        tls,
        login,
        sessionTimeoutMs,
        handshakeTimeoutMs: this.#handshakeTimeoutMs,
        key: this.#key,
        maxRequests,
        clock,
        onAlive: (sentAt) => {
          this.#aliveAt = Math.max(this.#aliveAt, sentAt);
        },
        onOpen: (opened) => this.#beginPeriod(opened),
        onEnd: (cause, expired) => {
          this.#endPeriod(connection, cause);
          resolve({ cause, expired });
        },
      });
      this.#current = connection;
      connection.connect();
    });
  }

  #beginPeriod(connection: Connection): void {
    if (this.#stop.signal.aborted) return connection.end('closed');
    const known = this.#key;
    if (known !== undefined && !known.id.equals(connection.key.id))
      this.#endSession('the server began another session');
    this.#key = connection.key;
    this.#sessionMs = connection.sessionMs;
    this.#connection = connection;
    this.#hasConnected = true;
    this.#lostTimer?.cancel();
    this.#log.info('registry.connected', {
      server: connection.server,
      session: connection.sessionId.toString(16),
      resumed: known !== undefined,
      sessionMs: this.#sessionMs,
      ...this.#outage.end(),
    });
    this.#periods.emit(connection);
    this.#set('CONNECTED');
    this.#firstContact.resolve();
  }

  #endPeriod(connection: Connection, cause: string): void {
    if (this.#connection !== connection) return;
    this.#connection = undefined;
    this.#key = connection.key;
    this.#periods.emit(undefined);
    if (this.#stop.signal.aborted) return;
    this.#outage.warn('registry.suspended', { server: connection.server, cause });
    this.#set('SUSPENDED');
    const leftMs = this.#aliveAt + this.#sessionMs - this.#clock.monotonic();
    this.#lostTimer?.cancel();
    this.#lostTimer = this.#clock.after(leftMs, () => {
      // A server with wiped or restored data refuses clients that have seen a later transaction.
      if (this.#key !== undefined) this.#key.zxid = 0n;
      this.#lose(`no answer for ${this.#sessionMs} ms`);
    });
  }

  #endSession(cause: string): void {
    this.#key = undefined;
    this.#lose(cause);
  }

  #lose(cause: string): void {
    this.#lostTimer?.cancel();
    if (this.#state === 'LOST') return;
    this.#outage.warn('registry.lost', { cause });
    this.#set('LOST');
  }

  #set(state: RegistryState): void {
    if (this.#state === state || this.#state === 'CLOSED') return;
    this.#state = state;
    this.#states.emit(state);
  }
}
