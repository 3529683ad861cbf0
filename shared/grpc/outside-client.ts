import type { Socket } from 'node:net';
import type { SecureContext } from 'node:tls';
import { ChannelCredentials, Client, credentials, type experimental } from '@grpc/grpc-js';
import { formatAddress } from '../config/address.ts';
import { ownConnectionOptions } from './options.ts';

/** An external server whose name is already resolved. */
export interface OutsideServer {
  host: string;
  port: number;
  /** The peer of the TCP connection: the server, or a proxy. Addresses of the family of the first one are used. */
  peer: { addresses: readonly string[]; port: number };
  /** Turns a connection to a proxy into one that ends at the server. */
  tunnel?: ((toProxy: Socket) => Promise<Socket>) | undefined;
  plainText: boolean;
  /** Authority and client certificate. Undefined: the defaults of Node.js. */
  tls?: SecureContext | undefined;
}

/** Opens a client for a server that is no part of the cluster. It connects to the addresses of the peer and to no others. */
export function openOutsideClient({ host, port, peer, tunnel, plainText, tls }: OutsideServer): Client {
  const isV6 = peer.addresses[0]?.includes(':') === true;
  const places = peer.addresses
    .filter((address) => address.includes(':') === isV6)
    .map((address) => formatAddress({ host: address, port: peer.port }));
  const secure = (): ChannelCredentials => (tls ? credentials.createFromSecureContext(tls) : credentials.createSsl());
  const own = plainText ? credentials.createInsecure() : secure();
  return new Client(`${isV6 ? 'ipv6' : 'ipv4'}:${places.join(',')}`, tunnel ? new Tunnelled(own, tunnel) : own, {
    ...ownConnectionOptions,
    // By default, servers in other languages end a call whose client pings more often than every five minutes.
    'grpc.keepalive_time_ms': 6 * 60_000,
    'grpc.default_authority': formatAddress({ host, port }),
    ...(plainText ? {} : { 'grpc.ssl_target_name_override': host }),
  });
}

/**
 * Credentials that open a tunnel before their handshake. grpc-js takes no socket from outside, and its own support for
 * proxies reads the environment, knows no TLS to the proxy, and drops the cause of a refusal.
 */
class Tunnelled extends ChannelCredentials {
  readonly #inner: ChannelCredentials;
  readonly #tunnel: (toProxy: Socket) => Promise<Socket>;

  constructor(inner: ChannelCredentials, tunnel: (toProxy: Socket) => Promise<Socket>) {
    super();
    this.#inner = inner;
    this.#tunnel = tunnel;
  }

  override _isSecure(): boolean {
    return this.#inner._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    ...args: Parameters<ChannelCredentials['_createSecureConnector']>
  ): experimental.SecureConnector {
    const inner = this.#inner._createSecureConnector(...args);
    return {
      connect: async (socket) => inner.connect(await this.#tunnel(socket)),
      waitForReady: () => inner.waitForReady(),
      getCallCredentials: () => inner.getCallCredentials(),
      destroy: () => inner.destroy(),
    };
  }
}
