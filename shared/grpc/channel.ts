import { type ChannelCredentials, type ChannelOptions, Client, credentials } from '@grpc/grpc-js';
import { channelAccess, serverName, tlsOnly } from '../access/access.js';
import { clientOptions, ownConnection } from './options.js';

type ClientClass<C> = new (address: string, channel: ChannelCredentials, options: ChannelOptions) => C;

/** Shared, because clients with the same credentials, address and options share a connection. */
const insecure = credentials.createInsecure();

/**
 * Opens a client for short calls. Everything that LTS calls by gRPC is called through this file.
 *
 * @param access folder with what the caller needs for TLS and tokens. Undefined means plain text
 * @param agent what the caller is, for servers that must know it
 */
export function openClient<C>(service: ClientClass<C>, address: string, access?: string, agent?: string): C {
  return new service(address, credentialsOf(access), {
    ...clientOptions,
    ...serverCheck(access),
    ...agentOption(agent),
  });
}

/** Opens a client for a stream that stays open, on a connection of its own. */
export function openStreamClient<C>(service: ClientClass<C>, address: string, access?: string, agent?: string): C {
  return new service(address, credentialsOf(access), {
    ...ownConnection,
    ...serverCheck(access),
    ...agentOption(agent),
  });
}

/**
 * Opens a client on a connection of its own for calls that are passed on: each carries the token of its caller, and
 * this process adds none.
 *
 * @param access folder with the authorities that are trusted. Undefined means plain text
 */
export function openPassingClient(address: string, access?: string): Client {
  const channel = access === undefined ? insecure : tlsOnly(access);
  return new Client(address, channel, { ...ownConnection, ...serverCheck(access) });
}

/** A server of somebody else, whose name was resolved before. */
export interface OutsideServer {
  host: string;
  port: number;
  /** Addresses of the host, all IPv4 or all IPv6. */
  addresses: readonly string[];
  plainText: boolean;
}

/** Opens a client for a server that is no part of the cluster. It connects to these addresses and to no others. */
export function openOutsideClient({ host, port, addresses, plainText }: OutsideServer): Client {
  const isV6 = addresses[0]?.includes(':') === true;
  const places = addresses.map((address) => (isV6 ? `[${address}]:${port}` : `${address}:${port}`));
  return new Client(`${isV6 ? 'ipv6' : 'ipv4'}:${places.join(',')}`, plainText ? insecure : credentials.createSsl(), {
    ...ownConnection,
    'grpc.default_authority': `${host.includes(':') ? `[${host}]` : host}:${port}`,
    ...(plainText ? {} : { 'grpc.ssl_target_name_override': host }),
  });
}

function credentialsOf(access: string | undefined): ChannelCredentials {
  return access === undefined ? insecure : channelAccess(access);
}

function agentOption(agent: string | undefined): ChannelOptions {
  return agent === undefined ? {} : { 'grpc.primary_user_agent': agent };
}

function serverCheck(access: string | undefined): ChannelOptions {
  return access === undefined ? {} : { 'grpc.ssl_target_name_override': serverName };
}
