import type { Client } from '@grpc/grpc-js';

/**
 * Maximum open calls per connection. Servers and proxies limit the streams of a connection, commonly to 100 or more,
 * and further ones would wait.
 */
const maxCallsPerConnection = 100;

interface Connection<C> {
  client: C;
  calls: number;
}

/**
 * Connections to one address for calls that stay open, such as receivers and waits. It opens as many as the calls need,
 * so that these never take the place of a short call.
 */
export class ConnectionPool<C extends Client> {
  readonly #connect: () => C;
  readonly #keepsIdle: boolean;
  readonly #open = new Set<Connection<C>>();

  /**
   * @param connect opens a client on a connection of its own
   * @param options.keepsIdle whether the last connection stays open without calls
   */
  constructor(connect: () => C, { keepsIdle = false } = {}) {
    this.#connect = connect;
    this.#keepsIdle = keepsIdle;
  }

  /** Starts a call on a connection that has room. */
  call<T extends { once(event: 'status', listener: () => void): unknown }>(start: (client: C) => T): T {
    const connection = this.#withRoom();
    const call = start(connection.client);
    connection.calls++;
    call.once('status', () => {
      if (--connection.calls === 0 && (this.#open.size > 1 || !this.#keepsIdle)) this.#close(connection);
    });
    return call;
  }

  /** Closes the pool. Open calls end by themselves. */
  close(): void {
    for (const connection of this.#open) this.#close(connection);
  }

  #withRoom(): Connection<C> {
    for (const connection of this.#open) if (connection.calls < maxCallsPerConnection) return connection;
    const connection = { client: this.#connect(), calls: 0 };
    this.#open.add(connection);
    return connection;
  }

  #close(connection: Connection<C>): void {
    this.#open.delete(connection);
    connection.client.close();
  }
}
