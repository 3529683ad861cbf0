import { isIP, type Socket } from 'node:net';
import type { SecureContext } from 'node:tls';
import { messageOf } from '../errors/lts-error.ts';
import type { Connection, ConnectionSettings, Proxy } from './connections.ts';
import { addressesOf, type Network, openConnection } from './network.ts';
import { openTunnel } from './proxy-tunnel.ts';
import { CallFailed } from './call-failed.ts';
import type { Destination, Targets } from './targets.ts';

/** Route of one call to an allowed server. */
export interface Route extends Destination {
  /** The checked addresses of the server. Empty if the proxy resolves its name. */
  addresses: readonly string[];
  /** Authority and client certificate for the server. Undefined: the defaults of Node.js. */
  tls: SecureContext | undefined;
  proxy: (Proxy & { addresses: readonly string[] }) | undefined;
}

/**
 * Decides whether and how calls reach a server. A name is resolved once, and its checked addresses are used as they are,
 * also through a proxy, so no name server can answer otherwise after the check. A proxy gets the name only of a host that
 * --allow-targets has by its exact name: a worker behind a proxy often cannot resolve it.
 */
export class Routes {
  readonly #allowed: Targets | undefined;
  readonly #network: Network;
  readonly #connections: readonly Connection[];

  /** @param allowed undefined allows every server, and a proxy then gets all names */
  constructor(allowed: Targets | undefined, network: Network, connections: readonly Connection[] = []) {
    this.#allowed = allowed;
    this.#network = network;
    this.#connections = connections;
  }

  /**
   * Finds the route to a server. Throws TargetRefused if it is not allowed, and CallFailed if a name or a file cannot be
   * found.
   */
  async find(server: Destination): Promise<Route> {
    let resolved: Promise<string[]> | undefined;
    const resolve = (): Promise<string[]> => (resolved ??= addressesOf(server.host, this.#network));
    const connection = await this.#connectionOf(server, resolve);
    const isByName = connection?.hasProxy === true && (this.#allowed?.hasExactName(server) ?? true);
    const addresses = isByName ? [] : await resolve();
    if (!isByName) this.#allowed?.check(server, addresses);
    const { tls, proxy } = load(connection);
    return {
      ...server,
      addresses,
      tls,
      proxy: proxy && { ...proxy, addresses: await addressesOf(proxy.host, this.#network) },
    };
  }

  /**
   * Opens a connection that ends at the server, before any TLS with it. Throws CallFailed.
   *
   * @param toProxy an open connection to the proxy of the route, which is used first
   */
  async open(route: Route, signal: AbortSignal, toProxy?: Socket): Promise<Socket> {
    const { host, port, addresses, proxy } = route;
    if (proxy === undefined) return openConnection(route, this.#network, signal);
    const failures: string[] = [];
    let unused = toProxy;
    for (const address of addresses.length > 0 ? addresses : [host]) {
      const socket = unused ?? (await openConnection(proxy, this.#network, signal, 'the proxy '));
      unused = undefined;
      const tunnel = await openTunnel(socket, proxy, { host: address, port }, signal);
      if ('socket' in tunnel) return tunnel.socket;
      const isRefusedAddress = tunnel.status === 403 && isIP(host) === 0 && address !== host;
      const hint = isRefusedAddress
        ? ` (it is asked by name only if ${this.#allowed?.source.flag} has exactly ${host})`
        : '';
      failures.push(`${tunnel.refusal}${hint}`);
      // Further tries with a wrong password can lock the account.
      if (tunnel.status === 407) break;
    }
    throw new CallFailed(`${host}:${port} cannot be reached: ${failures.join('; ')}`);
  }

  /** Returns the first entry that matches the server. The name is resolved only for an entry with addresses. */
  async #connectionOf(server: Destination, resolve: () => Promise<string[]>): Promise<Connection | undefined> {
    for (const connection of this.#connections) {
      const { targets } = connection;
      if (targets.has(server, [])) return connection;
      if (targets.hasAddresses && targets.has(server, await resolve().catch(() => []))) return connection;
    }
    return undefined;
  }
}

function load(connection: Connection | undefined): ConnectionSettings {
  try {
    return connection?.load() ?? {};
  } catch (error) {
    throw new CallFailed(`--${connection?.setting}: ${messageOf(error)}`);
  }
}
